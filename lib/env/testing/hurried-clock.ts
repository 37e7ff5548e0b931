import type { Clock } from "../clock.ts";

/**
 * Returns a clock that advances by a second whenever it is read, so that `inSlices` pauses at every opportunity. Timers
 * ignore their delay: each callback is passed to `schedule`, which decides when to run it.
 */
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
			schedule(() => {
				if (!isCancelled) callback();
			});
			return {
				cancel() {
					isCancelled = true;
				},
			};
		},
	};
}
