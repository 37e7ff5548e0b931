import { type Clock, pause } from "../env/index.ts";
import type { Backoff } from "./backoff.ts";

export interface RestartLoop<Failure> {
	/** Runs the work once. Resolves with its failure, or with undefined if it must not be restarted. */
	readonly run: () => Promise<Failure | undefined>;
	/** Called before each pause. */
	readonly onFailure: (failure: Failure, delayMs: number) => void;
	readonly backoff: Backoff;
	/** A run that lasts this long resets the backoff. */
	readonly stableMs: number;
	/**
	 * Calls `onRecovered` once a run has lasted `afterMs`. The delay keeps work that fails soon after every start from
	 * looking healthy.
	 */
	readonly recovery?: { readonly afterMs: number; readonly onRecovered: () => void };
}

/**
 * Restarts work with backoff whenever it fails. Resolves when a run ends without a failure, or when the signal has been
 * aborted and the last run has ended.
 */
export async function keepRunning<Failure>(
	{ run, onFailure, backoff, stableMs, recovery }: RestartLoop<Failure>,
	clock: Clock,
	signal: AbortSignal,
): Promise<void> {
	while (!signal.aborted) {
		const startedMs = clock.monotonicMs();
		const timer = recovery && clock.after(recovery.afterMs, recovery.onRecovered);
		const failure = await run().finally(() => timer?.cancel());
		if (failure === undefined || signal.aborted) return;

		if (clock.monotonicMs() - startedMs >= stableMs) backoff.reset();
		const delayMs = backoff.nextMs();
		onFailure(failure, delayMs);
		await pause(delayMs, clock, signal);
	}
}
