import type { Clock } from "../clock.ts";

/** Returns a clock on which every step takes a second, so that `inSlices` pauses wherever it can. `schedule` runs the next slice. */
export function hurriedClock(schedule: (slice: () => void) => void): Clock {
	let nowMs = 0;
	const tick = () => {
		nowMs += 1_000;
		return nowMs;
	};
	return {
		nowMs: tick,
		monotonicMs: tick,
		after(_delayMs, callback) {
			let isCancelled = false;
			schedule(() => isCancelled || callback());
			return {
				cancel() {
					isCancelled = true;
				},
			};
		},
	};
}
