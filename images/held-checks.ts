import { type Clock, pause } from "../lib/env/index.ts";

/** The interval of the Dockerfile's HEALTHCHECK. */
const intervalMs = 5_000;
/** Docker needs up to this long to start a check. */
const startMsMax = 2_000;
/** The HEALTHCHECK's timeout is longer than this. */
const holdMs = 120_000;
/** Checks are held after this many have passed in a row. */
const passesMin = 10;

/** The connection of one check. */
export interface HealthClient {
	/** Is aborted when the client has gone. */
	readonly signal: AbortSignal;
	/** Shows the client that this process still runs. */
	keepAlive(): void;
}

/**
 * Answers Docker's health checks. Starting a check costs Docker more CPU time than our programs need in the five seconds
 * between two. So the checks of a healthy container are long polls: this process repeats the probes at Docker's interval,
 * and ends the check at the first problem.
 */
export class HeldChecks {
	readonly #findProblems: () => Promise<string>;
	readonly #clock: Clock;
	#passes = 0;
	#lastEndMs = -Infinity;
	#isHolding = false;
	/** Whether Docker waits for a held check; undefined until the first one has shown it. */
	#isPatient: boolean | undefined;

	constructor(findProblems: () => Promise<string>, clock: Clock) {
		this.#findProblems = findProblems;
		this.#clock = clock;
	}

	/** Resolves with the problems, or with an empty text. */
	async run(client: HealthClient): Promise<string> {
		// Checks at another pace come from a person, or from a changed HEALTHCHECK, whose timeout is unknown.
		const gapMs = this.#clock.monotonicMs() - this.#lastEndMs;
		const isRegular = gapMs >= intervalMs && gapMs <= intervalMs + startMsMax;

		let problems = await this.#findProblems();
		const mayHold = isRegular && this.#passes >= passesMin && !this.#isHolding && this.#isPatient !== false;
		if (problems === "" && mayHold) problems = await this.#hold(client);

		this.#passes = problems === "" && isRegular ? this.#passes + 1 : 0;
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
		// The container may have a shorter timeout, which must not fail a second check.
		if (problems === "") this.#isPatient ??= !client.signal.aborted;
		return problems;
	}
}
