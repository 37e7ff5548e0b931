import type { Clock, Timer } from "../../lib/env/index.ts";
import type { DiscoError } from "../../lib/errors.ts";

const pauseMsFirst = 1_000;
const pauseMsMax = 60_000;

/** Remembers that a command has failed, and says when to run it again. */
export class Retry {
	readonly #clock: Clock;
	readonly #onDue: () => void;
	#timer: Timer | undefined;
	#failures = 0;
	#error: DiscoError | undefined;
	#isDue = false;

	constructor(clock: Clock, onDue: () => void) {
		this.#clock = clock;
		this.#onDue = onDue;
	}

	/** The last error, until `reset` is called. */
	get error(): DiscoError | undefined {
		return this.#error;
	}

	get isDue(): boolean {
		return this.#isDue;
	}

	/** Schedules the next attempt, with a pause that doubles each time, unless there have been `attemptsMax`. */
	failed(error: DiscoError, attemptsMax = Number.POSITIVE_INFINITY): void {
		const pauseMs = Math.min(pauseMsMax, pauseMsFirst * 2 ** this.#failures);
		const failures = this.#failures + 1;

		this.reset();
		this.#failures = failures;
		this.#error = error;

		if (failures < attemptsMax) this.#timer = this.#clock.after(pauseMs, () => this.retryNow(error));
	}

	retryNow(error: DiscoError): void {
		this.#error = error;
		this.#isDue = true;
		this.#onDue();
	}

	reset(): void {
		this.#timer?.cancel();
		this.#failures = 0;
		this.#error = undefined;
		this.#isDue = false;
	}
}
