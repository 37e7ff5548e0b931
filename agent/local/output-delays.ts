import type { Clock, Random, Timer } from "../../lib/env/index.ts";

/** Delays catalog writes for checks whose output has changed but whose status has not. */
export interface OutputDelays {
	/**
	 * Calls `write` after a random delay of 0.5 to 1.5 times `waitMs`. Does nothing if a write for this check is already
	 * pending.
	 */
	delay(checkId: string, write: () => void): void;
	isWaiting(checkId: string): boolean;
	cancel(checkId: string): void;
	close(): void;
}

export function createOutputDelays(clock: Clock, random: Random, waitMs: number): OutputDelays {
	const timers = new Map<string, Timer>();

	return {
		delay(checkId, write) {
			if (timers.has(checkId)) return;
			const timer = clock.after(waitMs * (0.5 + random.next()), () => {
				timers.delete(checkId);
				write();
			});
			timers.set(checkId, timer);
		},

		isWaiting: (checkId) => timers.has(checkId),

		cancel(checkId) {
			timers.get(checkId)?.cancel();
			timers.delete(checkId);
		},

		close() {
			for (const timer of timers.values()) timer.cancel();
			timers.clear();
		},
	};
}
