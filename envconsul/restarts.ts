import { createClient } from "../client/index.ts";
import { type Clock, pause } from "../lib/env/index.ts";
import { errorMessage } from "../lib/errors.ts";
import type { Logger } from "../lib/log/index.ts";
import type { Child } from "./child.ts";
import type { Config } from "./config.ts";
import { waitUntilReady } from "./ready.ts";
import { acquireRestartLock } from "./rolling.ts";

/**
 * This process's turn in a rolling restart: the period during which it holds the restart lock and may restart its
 * child. The other disco-env processes that share the lock wait meanwhile. `version` identifies the variables that are
 * being rolled out.
 */
export interface RestartTurn {
	/** Returns whether the rollout of this version was aborted, because too many restarts failed. */
	isAborted(version: string): Promise<boolean>;
	/** Waits until the application is ready. If it never becomes ready, records the failure for the other processes. */
	awaitReady(version: string, child: Child | undefined): Promise<void>;
	/** Records for the other processes that the `-on-change` command failed. */
	recordFailure(version: string): Promise<void>;
	/** Releases the lock, so that the next process can restart. */
	end(): Promise<void>;
}

/** Coordinates restarts with other disco-env processes, if a restart lock is configured. */
export interface RestartCoordinator {
	/**
	 * Waits for this process's turn. Returns immediately if no lock is configured. If `deadline` is aborted first,
	 * returns a turn without the lock.
	 */
	waitForTurn(config: Config, deadline: AbortSignal): Promise<RestartTurn>;
	/**
	 * Resolves once the readiness check in progress, if any, has finished and recorded its result for the other
	 * processes.
	 */
	waitForReadinessCheck(): Promise<void>;
	/**
	 * Stops waiting for the lock, and waits for the current turn to end. Takes at most `closeTimeoutMs`, and is safe to
	 * call more than once.
	 */
	close(): Promise<void>;
}

const closeTimeoutMs = 3_000;

const uncoordinatedTurn: RestartTurn = {
	isAborted: async () => false,
	awaitReady: async () => {},
	recordFailure: async () => {},
	end: async () => {},
};

export function createRestartCoordinator(clock: Clock, logger: Logger): RestartCoordinator {
	const closing = new AbortController();
	let turnEnded: Promise<void> = Promise.resolve();
	let readinessCheck: Promise<void> = Promise.resolve();

	const takeRollingTurn = async (
		config: Config,
		rolling: NonNullable<Config["rolling"]>,
		deadline: AbortSignal,
	): Promise<RestartTurn> => {
		let resolveTurnEnded: () => void = () => {};
		turnEnded = new Promise((resolve) => {
			resolveTurnEnded = resolve;
		});

		const client = createClient({ ...config.client, timeoutMs: 10_000 });
		const waiting = new AbortController();
		const stopWaiting = () => waiting.abort();
		for (const signal of [closing.signal, deadline]) {
			if (signal.aborted) stopWaiting();
			signal.addEventListener("abort", stopWaiting);
		}

		// `turn` is undefined if the wait was aborted before the lock was acquired.
		const turn = await acquireRestartLock({ client, config: rolling, clock, logger, signal: waiting.signal });
		deadline.removeEventListener("abort", stopWaiting);
		closing.signal.removeEventListener("abort", stopWaiting);
		if (turn === undefined && deadline.aborted) {
			logger.warn(`restart-lock ${rolling.lock}: restarting without the lock because a secret is about to expire`);
		}

		const recordFailure = async (version: string, problem: string) => {
			if (turn === undefined) return;
			try {
				const failedCount = await turn.recordFailure(version);
				const consequence =
					failedCount >= rolling.abortAfter ? "; no other program will restart with these variables" : "";
				logger.error(`${problem} (failed restarts with these variables: ${failedCount})${consequence}`);
			} catch (error) {
				logger.error(`${problem}; could not record the failure for the other programs: ${errorMessage(error)}`);
			}
		};

		const awaitReadiness = async (version: string, child: Child | undefined) => {
			const probe = rolling.ready;
			if (turn === undefined || probe === undefined) return;

			// Stop probing when the child exits or disco-env is closing.
			const probing = new AbortController();
			const abort = () => probing.abort();
			void child?.ended.then(abort);
			closing.signal.addEventListener("abort", abort, { once: true });

			const signal = probing.signal;
			const isReady = await waitUntilReady(probe, { timeoutMs: rolling.readyTimeoutMs, clock, signal });
			closing.signal.removeEventListener("abort", abort);

			if (!isReady && !closing.signal.aborted)
				await recordFailure(version, "the command is not ready after the restart");
		};

		return {
			isAborted: async (version) => {
				try {
					return (await turn?.isAborted(version)) ?? false;
				} catch (error) {
					logger.warn(`restart-lock ${rolling.lock}: ${errorMessage(error)}`);
					return false;
				}
			},
			awaitReady(version, child) {
				readinessCheck = awaitReadiness(version, child);
				return readinessCheck;
			},
			recordFailure: (version) => recordFailure(version, "the -on-change command failed"),
			async end() {
				await turn?.end();
				client.close();
				resolveTurnEnded();
			},
		};
	};

	return {
		waitForTurn: async ({ rolling, ...config }, deadline) =>
			rolling === undefined ? uncoordinatedTurn : takeRollingTurn({ ...config, rolling }, rolling, deadline),
		waitForReadinessCheck: () => readinessCheck,
		async close() {
			closing.abort();
			const timeout = new AbortController();
			await Promise.race([turnEnded, pause(closeTimeoutMs, clock, timeout.signal)]);
			timeout.abort();
		},
	};
}
