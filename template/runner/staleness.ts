import type { Clock, Timer } from "../../lib/env/index.ts";

/** Tracks whether the data of a template is too old. */
export interface Staleness {
	/**
	 * Updates the state. `unconfirmedSinceMs` is the monotonic time since which reads of the data have been failing, or
	 * undefined if it is up to date.
	 */
	review(unconfirmedSinceMs: number | undefined): void;
	stale(): boolean;
	close(): void;
}

/**
 * Creates the tracker. `onChange` is called when the data becomes too old, and when it is confirmed again after that.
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
		review(unconfirmedSinceMs) {
			if (unconfirmedSinceMs === sinceMs) return;
			sinceMs = unconfirmedSinceMs;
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
