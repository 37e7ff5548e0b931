import { type Clock, pause } from "../lib/env/index.ts";

const firstRetryMs = 2_000;
const retryMaxMs = 30_000;
/**
 * A reload may be delayed by up to 15 s while HAProxy is holding requests. A difference from the desired state
 * therefore counts as a problem only if it lasts longer than this.
 */
const lagToleranceMs = 20_000;

/**
 * The steps of the reconcile loop. If one of them throws, the loop stops, because the routes would otherwise go stale.
 */
export interface ReconcileSteps<State> {
	/** Reads the inputs and compiles them. Returns undefined while they are unknown. */
	desiredState(): State | undefined;
	/** Starts moving the proxy to the desired state. A retry renders and reloads the file even if it has not changed. */
	apply(desired: State, isRetry: boolean): void;
	/** Describes how the proxy differs from the desired state. Returns undefined once the proxy has loaded that state. */
	difference(desired: State): string | undefined;
}

/**
 * Keeps the proxy in the desired state. It applies a new state whenever the inputs change or the current state expires,
 * and retries with backoff until the proxy has loaded it. Otherwise the loop sleeps.
 */
export class Reconciler<State extends { readonly expiresAtMs: number }> {
	readonly #steps: ReconcileSteps<State>;
	readonly #clock: Clock;
	#desired: State | undefined;
	#hasNewInput = true;
	/** Set while the proxy differs from the desired state. */
	#lag: { readonly difference: string; readonly sinceMs: number; retryAtMs: number } | undefined;
	#sleep = new AbortController();

	constructor(steps: ReconcileSteps<State>, clock: Clock) {
		this.#steps = steps;
		this.#clock = clock;
	}

	/** Resolves after the signal has been aborted. */
	async run(signal: AbortSignal): Promise<void> {
		const clock = this.#clock;
		signal.addEventListener("abort", () => this.wake());

		while (!signal.aborted) {
			this.#sleep = new AbortController();
			const nextMs = this.#reconcile(clock.monotonicMs());

			await sleepUntil(nextMs, clock, this.#sleep.signal);
			// Yield once, so that inputs that arrive together are handled in one pass.
			await pause(0, clock, signal);
		}
	}

	/** Runs one pass, and returns the time at which the next one is due. */
	#reconcile(nowMs: number): number {
		const hasExpired = nowMs >= (this.#desired?.expiresAtMs ?? Infinity);
		if (this.#hasNewInput || hasExpired) {
			this.#hasNewInput = false;
			this.#desired = this.#steps.desiredState();
			const isRetry = false;
			if (this.#desired !== undefined) this.#steps.apply(this.#desired, isRetry);
		}

		const desired = this.#desired;
		if (desired === undefined) return Infinity;

		const difference = this.#steps.difference(desired);
		if (difference === undefined) {
			this.#lag = undefined;
			return desired.expiresAtMs;
		}

		// A new kind of difference restarts the backoff.
		if (this.#lag?.difference !== difference)
			this.#lag = { difference, sinceMs: nowMs, retryAtMs: nowMs + firstRetryMs };

		if (nowMs >= this.#lag.retryAtMs) {
			// Wait as long as the difference has lasted so far, which doubles the delay with each retry.
			this.#lag.retryAtMs = nowMs + Math.min(nowMs - this.#lag.sinceMs, retryMaxMs);
			const isRetry = true;
			this.#steps.apply(desired, isRetry);
		}

		return Math.min(desired.expiresAtMs, this.#lag.retryAtMs);
	}

	inputChanged(): void {
		this.#hasNewInput = true;
		this.wake();
	}

	/** Makes the loop compare the states again. */
	wake(): void {
		this.#sleep.abort();
	}

	get desired(): State | undefined {
		return this.#desired;
	}

	/** The difference between the desired and the loaded state, if it has lasted longer than `lagToleranceMs`. */
	get lastingDifference(): string | undefined {
		const hasLasted = this.#lag !== undefined && this.#clock.monotonicMs() - this.#lag.sinceMs > lagToleranceMs;
		return hasLasted && this.#desired !== undefined ? this.#steps.difference(this.#desired) : undefined;
	}
}

/** Sleeps until just after `timeMs`, which can be `Infinity`, or until the signal is aborted. */
async function sleepUntil(timeMs: number, clock: Clock, signal: AbortSignal): Promise<void> {
	if (Number.isFinite(timeMs)) await pause(Math.max(0, timeMs - clock.monotonicMs()) + 1, clock, signal);
	else if (!signal.aborted) await new Promise((resolve) => signal.addEventListener("abort", resolve));
}
