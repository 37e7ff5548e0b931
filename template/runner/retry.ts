import type { Clock, Timer } from "../../lib/env/index.ts";
import type { DiscoError } from "../../lib/errors.ts";
import { classifyCommandError } from "../../lib/process/attempts.ts";
import type { CommandProgress, Repair } from "./types.ts";

/** Remembers that a command has failed or is needed for a repair, and signals when to run it again. */
export class Retry {
	readonly #clock: Clock;
	readonly #onDue: () => void;
	#timer: Timer | undefined;
	#error: DiscoError | undefined;
	#isDue = false;
	#isExhausted = false;
	#repair: Repair | undefined;
	#isVerifyError = false;
	/** The failure of the last change. It outlasts repairs, unless one passes the command and `verify`. */
	#changeFailure: { readonly error: DiscoError; readonly isVerifyError: boolean } | undefined;

	constructor(clock: Clock, onDue: () => void) {
		this.#clock = clock;
		this.#onDue = onDue;
	}

	/** The last error, until `reset` is called. */
	get error(): DiscoError | undefined {
		return this.#error;
	}

	/** Whether the last attempt has failed, and no other is planned. */
	get isExhausted(): boolean {
		return this.#isExhausted;
	}

	get isDue(): boolean {
		return this.#isDue;
	}

	/** Whether the command is due, or has last run, for a repair rather than for a change. */
	get isRepair(): boolean {
		return this.#repair !== undefined;
	}

	/** Whether that repair starts a program that is down. */
	get isRestart(): boolean {
		return this.#repair?.isDown === true;
	}

	get hasChangeFailed(): boolean {
		return this.#changeFailure !== undefined;
	}

	/** Whether the command itself has failed, as opposed to its `verify`. */
	get hasCommandFailed(): boolean {
		return this.#error !== undefined && !this.#isVerifyError;
	}

	/** Makes the command due for a repair. */
	beginRepair(repair: Repair): void {
		this.#timer?.cancel();
		this.#repair = repair;
		this.#isDue = true;
		this.#onDue();
	}

	/** Forgets a repair, with its error and its retries. The failure of an earlier change remains. */
	endRepair(): void {
		if (!this.isRepair) return;

		this.started();
		this.#repair = undefined;
		this.#error = this.#changeFailure?.error;
		this.#isExhausted = this.#error !== undefined;
		this.#isVerifyError = this.#changeFailure?.isVerifyError === true;
	}

	/** Stores the error of `verify`, which is never retried. */
	verifyFailed(error: DiscoError): void {
		this.failed(error, undefined);
		this.#isVerifyError = true;
		this.#changeFailure = { error, isVerifyError: true };
	}

	/** Stores the error, and schedules the next attempt unless `pauseMs` is undefined. */
	failed(error: DiscoError, pauseMs: number | undefined): void {
		this.started();
		this.#error = error;
		this.#isVerifyError = false;
		if (!this.isRepair) this.#changeFailure = { error, isVerifyError: false };

		this.#isExhausted = pauseMs === undefined;
		if (pauseMs !== undefined) this.#timer = this.#clock.after(pauseMs, () => this.retryNow(error));
	}

	/** Stores the error and makes the next attempt due immediately. */
	retryNow(error: DiscoError): void {
		this.#error = error;
		this.#isDue = true;
		this.#onDue();
	}

	/** Makes one more attempt due immediately, if the last one has certainly failed. */
	hasten(): void {
		if (this.#error !== undefined && classifyCommandError(this.#error) !== "unknown") this.retryNow(this.#error);
	}

	progress(hasStarted: boolean): CommandProgress {
		const isRetried = this.#isDue || this.#timer !== undefined;
		if (this.hasCommandFailed && !this.isRepair) return isRetried ? "failed" : "exhausted";
		return hasStarted ? "succeeded" : "unstarted";
	}

	/** Records that an attempt has started. The error is kept until an attempt succeeds. */
	started(): void {
		this.#timer?.cancel();
		this.#timer = undefined;
		this.#isDue = false;
		this.#isExhausted = false;
	}

	reset(): void {
		this.started();
		this.#error = undefined;
		this.#changeFailure = undefined;
		this.#isVerifyError = false;
	}
}
