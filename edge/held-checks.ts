import { type Clock, pause } from "../lib/env/index.ts";

/** The interval of the Dockerfile's HEALTHCHECK. */
const intervalMs = 5_000;
/** Docker needs up to this long to start a check. */
const startMsMax = 2_000;
/** Maximum time to hold a check open. The HEALTHCHECK's timeout is longer than this. */
const holdMs = 120_000;
/** Checks are held open only after this many have passed in a row. */
const passesMin = 10;

/** The connection of one check. */
export interface HealthClient {
	/** Aborted when the client disconnects. */
	readonly signal: AbortSignal;
	/** Shows the client that this process is still running. */
	keepAlive(): void;
}

/**
 * Handles Docker's health checks. Starting a check costs Docker more CPU time than our programs use in the five seconds
 * between two checks. To save that, the check of a healthy container is held open like a long poll: this process
 * repeats the probes at Docker's interval, and completes the check at the first problem, or after `holdMs`.
 */
export class HeldChecks {
	readonly #findProblems: () => Promise<string>;
	readonly #clock: Clock;
	#consecutivePasses = 0;
	#lastEndMs = -Infinity;
	#isHolding = false;
	/** Whether Docker waits for a held check to complete. Undefined until the first held check shows whether it does. */
	#dockerWaits: boolean | undefined;

	constructor(findProblems: () => Promise<string>, clock: Clock) {
		this.#findProblems = findProblems;
		this.#clock = clock;
	}

	/** Resolves with the problems, or with an empty string if there are none. */
	async run(client: HealthClient): Promise<string> {
		// Hold only checks that arrive at the expected interval. Others come from a person or from a modified HEALTHCHECK,
		// whose timeout is unknown and may be too short.
		const gapMs = this.#clock.monotonicMs() - this.#lastEndMs;
		const isRegular = gapMs >= intervalMs && gapMs <= intervalMs + startMsMax;

		let problems = await this.#findProblems();
		const mayHold =
			isRegular && this.#consecutivePasses >= passesMin && !this.#isHolding && this.#dockerWaits !== false;
		if (problems === "" && mayHold) problems = await this.#hold(client);

		this.#consecutivePasses = problems === "" && isRegular ? this.#consecutivePasses + 1 : 0;
		this.#lastEndMs = this.#clock.monotonicMs();
		return problems;
	}

	async #hold(client: HealthClient): Promise<string> {
		const endMs = this.#clock.monotonicMs() + holdMs;
		let problems = "";
		this.#isHolding = true;

		while (problems === "" && !client.signal.aborted && this.#clock.monotonicMs() < endMs) {
			client.keepAlive();
			await pause(intervalMs, this.#clock, client.signal);
			client.keepAlive();
			problems = await this.#findProblems();
		}

		this.#isHolding = false;
		// If Docker gave up on the first held check, the container has a shorter timeout than ours. Never hold a check
		// again in that case, because each one would count as a failure.
		if (problems === "") this.#dockerWaits ??= !client.signal.aborted;
		return problems;
	}
}
