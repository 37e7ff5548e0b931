import { Backoff } from "../../lib/async/backoff.ts";
import { keepRunning } from "../../lib/async/restart-loop.ts";
import { type Clock, pause } from "../../lib/env/index.ts";
import { DiscoError } from "../../lib/errors.ts";
import type { Logger } from "../../lib/log/index.ts";
import type { LeaseKernel } from "./kernel.ts";
import { type Endpoint, LeaseTable } from "./table.ts";

/** The pause between two tests, after a failure and while the firewall keeps changing. */
const testPauseMs = 100;
/** A failed test counts this much. One that is inconclusive counts 1, because a firewall may be in its reload. */
const failureWeight = 8;
const failuresMax = 24;
const repairDelay = { firstMs: 1_000, maxMs: 300_000 };
const watchDelay = { firstMs: 100, maxMs: 10_000 };

interface Dependencies {
	readonly kernel: LeaseKernel;
	readonly clock: Clock;
	readonly logger: Logger;
	readonly signal: AbortSignal;
}

/**
 * Decides whether leases may be used. It tests a connection through the table before the first lease, and after each
 * change of the firewall. It writes the table again if that has gone or does not work.
 */
export class LeaseKeeper {
	/** Called when `problem` appears or ends. */
	onChange: () => void = () => {};
	/** Why containers must be reached at their real addresses. */
	problem: unknown;
	readonly #dependencies: Dependencies;
	readonly #table: LeaseTable;
	readonly #repairBackoff = new Backoff(repairDelay);
	#repairAtMs = 0;
	#started: Promise<void> | undefined;
	#isWritten = false;
	#hasPassed = false;
	#isWatching = false;
	/** The check that is running, and what it must do next. */
	#checking: Promise<void> | undefined;
	#due: "test" | "rewrite" | undefined;

	constructor(dependencies: Dependencies) {
		this.#dependencies = dependencies;
		this.#table = new LeaseTable(dependencies.kernel);
	}

	/** Installs the table. Resolves when it is known whether that has worked. */
	start(): Promise<void> {
		this.#started ??= this.#check("rewrite");
		return this.#started;
	}

	/**
	 * Returns the lease for a container's address, or undefined while there is a `problem`. `locate` is called only if
	 * the container needs a new route, and returns undefined if that has lost its address. Errors: those of `locate`, and
	 * `LEASES_FAILED` if only this container is affected.
	 */
	async provide(
		key: string,
		address: string,
		locate: () => Promise<Endpoint | undefined>,
	): Promise<string | undefined> {
		await this.start();
		if (!this.#isWritten) return undefined;

		// Routes are also added while the test fails, because the next test needs one.
		const lease = this.#table.find(key, address) ?? (await this.#grant(key, await locate()));
		if (!this.#hasPassed && this.problem === undefined) await this.#check("test");
		return this.problem === undefined ? lease : undefined;
	}

	/** Removes old entries, retries after a failure, and finds the changes of a firewall that sends no events. */
	maintain(): Promise<void> {
		if (this.#started === undefined) return Promise.resolve();

		const isRepairDue = this.problem !== undefined && this.#dependencies.clock.monotonicMs() >= this.#repairAtMs;
		return this.#check(isRepairDue || (this.#isWritten && this.#table.isOutdated) ? "rewrite" : "test");
	}

	async #grant(key: string, endpoint: Endpoint | undefined): Promise<string | undefined> {
		// A lease without a route is refused, whereas the real address may already lead to another container.
		if (endpoint === undefined) return this.#table.choose(key);

		try {
			return await this.#table.grant(key, endpoint);
		} catch (error) {
			await this.#check("rewrite");
			if (this.problem === undefined) throw error;
			return undefined;
		}
	}

	/** Runs one check at a time. Resolves when a check that began after this call has ended. */
	#check(step: "test" | "rewrite"): Promise<void> {
		if (this.#due !== "rewrite") this.#due = step;
		if (this.#checking !== undefined) return this.#checking;

		const done = Promise.resolve().then(() => this.#runDueCheck());
		this.#checking = done;
		return done;
	}

	async #runDueCheck(): Promise<void> {
		const { signal } = this.#dependencies;

		while (this.#due !== undefined && !signal.aborted) {
			const needsRewrite = this.#due === "rewrite";
			this.#due = undefined;
			await this.#repairAndTest(needsRewrite).catch((error: unknown) => {
				this.#isWritten = false;
				this.#fail(error);
			});
		}
		this.#checking = undefined;
	}

	async #repairAndTest(needsRewrite: boolean): Promise<void> {
		const { clock, signal } = this.#dependencies;
		if (needsRewrite) await this.#rewrite();
		if (!this.#isWritten) return;

		for (let failures = 0; !signal.aborted; ) {
			const result = await this.#test();
			if (result === "passed") return this.#recover(true);
			// Without a route, containers must ask for leases again before the table can be tested.
			if (result === "no-route") return this.#recover(this.#hasPassed);

			failures += result === "failed" ? failureWeight : 1;
			// The rewrite below causes events, so repeating it for a known problem would never end.
			if (failures >= failuresMax || this.problem !== undefined) {
				const error = new DiscoError("LEASES_BLOCKED", "a test connection to a lease has failed");
				return this.#fail(error, needsRewrite);
			}

			await pause(testPauseMs, clock, signal);
			await this.#rewrite();
		}
	}

	async #rewrite(): Promise<void> {
		await this.#table.rewrite();
		this.#isWritten = true;
		if (!this.#isWatching) void this.#watch();
	}

	async #test(): Promise<"passed" | "failed" | "inconclusive" | "no-route"> {
		const { kernel, signal } = this.#dependencies;
		const route = await this.#table.provideTestRoute();
		if (route === undefined) return "no-route";

		const arrives = (target: string) =>
			kernel.arrives(target, route.gateway, signal).catch((error: unknown) => {
				// The bridge has lost its address together with its last container.
				if (kernel.exists(route.device)) throw error;
				return false;
			});
		if (await arrives(route.lease)) return "passed";
		return (await arrives(route.gateway)) && kernel.exists(route.device) ? "failed" : "inconclusive";
	}

	#recover(hasPassed: boolean): void {
		this.#hasPassed = hasPassed;
		if (hasPassed) this.#repairBackoff.reset();
		if (this.problem === undefined) return;

		this.problem = undefined;
		this.onChange();
	}

	#fail(error: unknown, postponesRepair = true): void {
		const { clock, signal } = this.#dependencies;
		if (signal.aborted) return;

		const isNew = this.problem === undefined;
		this.problem = error;
		this.#hasPassed = false;
		if (isNew || postponesRepair) this.#repairAtMs = clock.monotonicMs() + this.#repairBackoff.nextMs();
		if (isNew) this.onChange();
	}

	/** Follows the firewall's changes. A reload has many, so they share one test. */
	#watch(): Promise<void> {
		const { kernel, clock, logger, signal } = this.#dependencies;
		this.#isWatching = true;

		let isTestScheduled = false;
		const testSoon = async () => {
			isTestScheduled = true;
			await pause(testPauseMs, clock, signal);
			isTestScheduled = false;
			await this.#check("test");
		};
		const onChange = (isTableLost: boolean) => {
			if (isTableLost && this.#isWritten) void this.#check("rewrite");
			else if (!isTestScheduled) void testSoon();
		};

		const run = () => {
			// This finds a change from before the watch.
			onChange(false);
			return kernel.watchFirewall(onChange, signal);
		};
		const onFailure = (reason: string) => logger.warn(`the watch of the firewall has ended (${reason}); restarting it`);
		return keepRunning({ run, onFailure, backoff: new Backoff(watchDelay), stableMs: 60_000 }, clock, signal);
	}
}
