import type { Clock, Timer } from "../../lib/env/index.ts";

/**
 * Tracks whether the data of a template is stale, which means that its reads have been failing for longer than
 * `max_age`.
 */
export interface Staleness {
	/**
	 * Updates the state. `failingSinceMs` is the monotonic time since which reads of the data have been failing, or
	 * undefined if they are succeeding.
	 */
	review(failingSinceMs: number | undefined): void;
	stale(): boolean;
	close(): void;
}

/**
 * Creates the tracker. `onChange` is called when the data becomes stale, and when its reads succeed again after that.
 */
export function createStaleness(clock: Clock, maxAgeMs: number, onChange: (stale: boolean) => void): Staleness {
	let sinceMs: number | undefined;
	let timer: Timer | undefined;
	let stale = false;

	const setStale = (isStale: boolean) => {
		if (stale === isStale) return;
		stale = isStale;
		onChange(isStale);
	};

	return {
		review(failingSinceMs) {
			if (failingSinceMs === sinceMs) return;
			sinceMs = failingSinceMs;
			timer?.cancel();
			timer = undefined;

			if (sinceMs === undefined) {
				setStale(false);
				return;
			}

			const leftMs = sinceMs + maxAgeMs - clock.monotonicMs();
			if (leftMs <= 0) setStale(true);
			else timer = clock.after(leftMs, () => setStale(true));
		},
		stale: () => stale,
		close: () => timer?.cancel(),
	};
}
