import type { Clock, Timer } from "./clock.ts";

/** Waits until a series of changes has died down (a debounce timer). */
export interface Quiescence {
	/**
	 * Reports a change. The callback runs once there has been no change for `minMs`, but no later than `maxMs` after the
	 * first change.
	 */
	touch(): void;
	/** Cancels the wait. */
	cancel(): void;
}

/**
 * Creates a debounce timer that calls `onQuiet`. If `wait` is undefined, it calls back immediately after each change.
 */
export function createQuiescence(
	wait: { readonly minMs: number; readonly maxMs: number } | undefined,
	clock: Clock,
	onQuiet: () => void,
): Quiescence {
	let deadlineMs: number | undefined;
	let timer: Timer | undefined;

	const cancel = () => {
		timer?.cancel();
		timer = undefined;
		deadlineMs = undefined;
	};

	return {
		touch() {
			if (wait === undefined) {
				onQuiet();
				return;
			}

			const nowMs = clock.monotonicMs();
			deadlineMs ??= nowMs + wait.maxMs;
			timer?.cancel();
			const delayMs = Math.max(0, Math.min(wait.minMs, deadlineMs - nowMs));
			timer = clock.after(delayMs, () => {
				cancel();
				onQuiet();
			});
		},
		cancel,
	};
}
