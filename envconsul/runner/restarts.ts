import { createClient } from "../../client/index.ts";
import { type Clock, pause } from "../../lib/env/index.ts";
import { errorMessage } from "../../lib/errors.ts";
import type { Logger } from "../../lib/log/index.ts";
import type { Child } from "../../lib/process/child-supervisor.ts";
import type { Config } from "../config/config.ts";
import { waitUntilReady } from "../rolling/ready.ts";
import type { RollingConfig } from "../rolling/rolling.ts";
import type { Standing } from "../rolling/rollouts.ts";

/**
 * This process's turn in a rolling restart: the period during which it holds the restart lock and may restart its
 * child. The other disco-env processes that share the lock wait meanwhile. `version` identifies the variables that are
 * being rolled out.
 */
export interface RestartTurn {
	/** Returns whether this process must keep its variables, because restarts have failed or that cannot be found out. */
	mustWait(version: string): Promise<boolean>;
	/** Waits until the application is ready, and records the result for the others, unless it is a blameless failure. */
	awaitReady(version: string, child: Child | undefined, options?: { readonly isBlameless: boolean }): Promise<void>;
	/** Records for the other processes that the `-on-change` command failed. */
	recordFailure(version: string): Promise<void>;
	/** Releases the lock, so that the next process can restart. */
	end(): Promise<void>;
}

const closeTimeoutMs = 3_000;
/** How often a process that must wait looks whether another one has become ready. */
const recheckMs = 2_000;

const uncoordinatedTurn: RestartTurn = {
	mustWait: async () => false,
	awaitReady: async () => {},
	recordFailure: async () => {},
	end: async () => {},
};

/** The record is loaded lazily, because it needs `node:crypto`, and most runs have no lock. */
async function connect(config: Config, rolling: RollingConfig) {
	const { acquireRestartLock, openRolloutRecord } = await import("../rolling/rolling.ts");
	const client = createClient({ ...config.client, timeoutMs: 10_000 });
	return { client, rolling, acquireRestartLock, record: openRolloutRecord(client, rolling) };
}

type Connection = Awaited<ReturnType<typeof connect>>;

/**
 * Coordinates restarts with other disco-env processes, if a restart lock is configured.
 *
 * After a failure, a process that still serves restarts only when another one has become ready. A process that has
 * failed has nothing to lose, so it tries each new version. If none does, because it has been removed, one that serves
 * tries a version that may be the fix.
 */
export class RestartCoordinator {
	readonly #clock: Clock;
	readonly #logger: Logger;
	readonly #closing = new AbortController();
	#turnEnded: Promise<void> = Promise.resolve();
	#readinessCheck: Promise<void> = Promise.resolve();
	/** Ends the work outside of a turn: the report of the first start, or the wait for another process. */
	#background = new AbortController();
	/** Whether the last restart of this process has failed, or may have before this process started. */
	#hasFailed = false;
	/** The version that this process has held back, and since when. */
	#held: { readonly version: string; readonly sinceMs: number } | undefined;
	#lockProblem: string | undefined;

	constructor(clock: Clock, logger: Logger) {
		this.#clock = clock;
		this.#logger = logger;
	}

	/** Why the lock that this process waits for cannot be taken, if an error other than an outage is the reason. */
	get lockProblem(): string | undefined {
		return this.#lockProblem;
	}

	/**
	 * Waits for this process's turn. Returns immediately if no lock is configured. If `deadline` or `cancel` is
	 * aborted first, returns a turn without the lock. `served` is the version that is in use.
	 */
	async waitForTurn(
		config: Config,
		deadline: AbortSignal,
		served: string | undefined,
		cancel?: AbortSignal,
	): Promise<RestartTurn> {
		this.#background.abort();
		if (config.rolling === undefined) return uncoordinatedTurn;

		let resolveTurnEnded: () => void = () => {};
		this.#turnEnded = new Promise((resolve) => {
			resolveTurnEnded = resolve;
		});

		const connection = await connect(config, config.rolling);
		const held = await this.#acquire(connection, deadline, cancel);
		const end = async () => {
			await held?.release().catch(() => undefined);
			connection.client.close();
			resolveTurnEnded();
		};
		if (held === undefined) return { ...uncoordinatedTurn, end };

		// A process that has applied nothing yet may be one that has failed, and was started again.
		this.#hasFailed ||= served === undefined;
		// A process that has failed did not serve with its previous version.
		const working = this.#hasFailed ? undefined : served;
		let standing: Standing | undefined;
		return {
			mustWait: async (version) => {
				standing = await this.#judge(connection, version);
				return !this.#mayRestart(standing, version, connection.rolling);
			},
			awaitReady: (version, child, options) => {
				const endsHalt = standing !== "open";
				this.#readinessCheck = this.#checkReadiness(
					connection,
					{ version, working, endsHalt, ...options },
					child,
					this.#closing.signal,
				);
				return this.#readinessCheck;
			},
			recordFailure: (version) => this.#recordFailure(connection, version, working, "the -on-change command failed"),
			end,
		};
	}

	/** Calls `onAllowed` when this process may restart with the current version. Its next turn ends the wait. */
	awaitPermission(config: Config, currentVersion: () => string | undefined, onAllowed: () => void): void {
		void this.#runInBackground(config, async (connection, signal) => {
			while (!signal.aborted) {
				await pause(recheckMs, this.#clock, signal);
				const version = currentVersion();
				if (signal.aborted || version === undefined) return;

				const standing = await this.#judge(connection, version);
				if (!signal.aborted && this.#mayRestart(standing, version, connection.rolling)) return onAllowed();
			}
		});
	}

	/**
	 * Records whether a first start becomes ready, if the rollout is halted. This is how a failed process that its
	 * restart policy starts again tries a new version for the others.
	 */
	reportFirstStart(config: Config, version: string, child: Child | undefined): void {
		// Variables from the cache or the defaults have no version.
		if (config.rolling === undefined || version === "") return;

		this.#readinessCheck = this.#runInBackground(config, async (connection, signal) => {
			const standing = await this.#judge(connection, version);
			if (standing === undefined || standing === "open" || signal.aborted) return;

			// Without a probe, only the next change can show that this process works.
			if (connection.rolling.ready === undefined) this.#hasFailed = true;
			else await this.#checkReadiness(connection, { version, working: undefined, endsHalt: true }, child, signal);
		});
	}

	/**
	 * Resolves once the readiness check in progress, if any, has finished and recorded its result for the other
	 * processes.
	 */
	waitForReadinessCheck(): Promise<void> {
		return this.#readinessCheck;
	}

	/**
	 * Stops waiting for the lock, and waits for the current turn to end. Takes at most `closeTimeoutMs`, and is safe to
	 * call more than once.
	 */
	async close(): Promise<void> {
		this.#closing.abort();
		this.#background.abort();
		const timeout = new AbortController();
		await Promise.race([this.#turnEnded, pause(closeTimeoutMs, this.#clock, timeout.signal)]);
		timeout.abort();
	}

	async #runInBackground(config: Config, work: (connection: Connection, signal: AbortSignal) => Promise<void>) {
		if (config.rolling === undefined || this.#closing.signal.aborted) return;
		this.#background.abort();
		this.#background = new AbortController();
		const { signal } = this.#background;

		await connect(config, config.rolling)
			.then((connection) => work(connection, signal).finally(() => connection.client.close()))
			.catch((error: unknown) => this.#logger.error(`restart-lock: ${errorMessage(error)}`));
	}

	/** Returns undefined if the wait was aborted before the lock was acquired. */
	async #acquire({ client, rolling, acquireRestartLock }: Connection, deadline: AbortSignal, cancel?: AbortSignal) {
		const waiting = new AbortController();
		const stopWaiting = () => waiting.abort();
		const signals = [this.#closing.signal, deadline, ...(cancel === undefined ? [] : [cancel])];
		for (const signal of signals) {
			if (signal.aborted) stopWaiting();
			signal.addEventListener("abort", stopWaiting);
		}

		const onError = (message: string | undefined) => {
			this.#lockProblem = message;
		};
		const [clock, logger] = [this.#clock, this.#logger];
		const held = await acquireRestartLock({ client, config: rolling, clock, logger, signal: waiting.signal, onError });
		this.#lockProblem = undefined;
		for (const signal of signals) signal.removeEventListener("abort", stopWaiting);

		if (held === undefined && deadline.aborted)
			logger.warn(`restart-lock ${rolling.lock}: restarting without the lock because a secret is about to expire`);
		return held;
	}

	/** Returns undefined if the record cannot be read. */
	#judge({ record, rolling }: Connection, version: string): Promise<Standing | undefined> {
		return record.judge(version).catch((error: unknown) => {
			this.#logger.warn(`restart-lock ${rolling.lock}: ${errorMessage(error)}`);
			return undefined;
		});
	}

	#mayRestart(standing: Standing | undefined, version: string, { readyTimeoutMs }: RollingConfig): boolean {
		if (standing === undefined || standing === "failed") return false;
		if (standing === "open" || this.#hasFailed) return true;

		// A failed process gets as much time to try the version as a restart has to become ready.
		const nowMs = this.#clock.monotonicMs();
		if (this.#held?.version !== version) this.#held = { version, sinceMs: nowMs };
		return standing === "untried" && nowMs - this.#held.sinceMs >= readyTimeoutMs;
	}

	async #checkReadiness(
		connection: Connection,
		{
			version,
			working,
			endsHalt,
			isBlameless = false,
		}: { readonly version: string; readonly working: string | undefined; endsHalt: boolean; isBlameless?: boolean },
		child: Child | undefined,
		signal: AbortSignal,
	): Promise<void> {
		const { ready: probe, readyTimeoutMs: timeoutMs, lock } = connection.rolling;

		// Stop probing when the child exits.
		const probing = new AbortController();
		const abort = () => probing.abort();
		void child?.ended.then(abort);
		signal.addEventListener("abort", abort, { once: true });
		const isReady =
			probe === undefined || (await waitUntilReady(probe, { timeoutMs, clock: this.#clock, signal: probing.signal }));
		signal.removeEventListener("abort", abort);
		if (signal.aborted) return;
		if (!isReady && isBlameless) return this.#logger.error("the command is not ready after the run at the start");
		if (!isReady)
			return this.#recordFailure(connection, version, working, "the command is not ready after the restart");

		this.#hasFailed = false;
		if (!endsHalt) return;
		await connection.record.recordSuccess(version).catch((error: unknown) => {
			this.#logger.error(`restart-lock ${lock}: could not record the success for the others: ${errorMessage(error)}`);
		});
	}

	async #recordFailure({ record, rolling }: Connection, version: string, working: string | undefined, problem: string) {
		this.#hasFailed = true;
		try {
			const failedCount = await record.recordFailure(version, working);
			const consequence =
				failedCount >= rolling.abortAfter ? "; no other program will restart with these variables" : "";
			this.#logger.error(`${problem} (failed restarts with these variables: ${failedCount})${consequence}`);
		} catch (error) {
			this.#logger.error(`${problem}; could not record the failure for the other programs: ${errorMessage(error)}`);
		}
	}
}
