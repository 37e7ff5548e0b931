import type { Clock, Timer } from "../../lib/env/index.ts";

/** Due times are rounded up to a multiple of this, so that one timer serves many waits. */
const stepMs = 250;
/** Waits shorter than this are not rounded, and get their own timer. */
const batchedDelayMsMin = 10_000;

/** Something that waits for a deadline, such as a blocking query. */
export interface DeadlineWaiter {
	/** Called when the time is up, unless the timer was cancelled. */
	onDue(): void;
}

/**
 * Times out long waits in batches. There may be thousands, each due at a different time, and a timer for each would
 * cost more than the wait itself.
 */
export interface Deadlines {
	/** Calls `onDue` once after `delayMs`, or slightly later for a long wait, unless the returned timer is cancelled. */
	add(waiting: DeadlineWaiter, delayMs: number): Timer;
}

/** The waits that are due in the same interval of `stepMs`, and the timer that they share. */
class Batch implements Timer {
	readonly waiting = new Set<DeadlineWaiter>();
	timer: Timer | undefined;

	cancel(): void {
		this.timer?.cancel();
	}
}

export function createDeadlines(clock: Clock): Deadlines {
	const batches = new Map<number, Batch>();

	function getOrCreateBatch(stepIndex: number): Batch {
		const existing = batches.get(stepIndex);
		if (existing !== undefined) return existing;

		const batch = new Batch();
		batches.set(stepIndex, batch);
		batch.timer = clock.after(stepIndex * stepMs - clock.monotonicMs(), () => {
			batches.delete(stepIndex);
			for (const waiting of batch.waiting) waiting.onDue();
		});
		return batch;
	}

	return {
		add(waiting, delayMs) {
			if (delayMs < batchedDelayMsMin) return clock.after(delayMs, () => waiting.onDue());

			const stepIndex = Math.ceil((clock.monotonicMs() + delayMs) / stepMs);
			const batch = getOrCreateBatch(stepIndex);
			batch.waiting.add(waiting);

			return {
				cancel() {
					batch.waiting.delete(waiting);

					// Cancel the shared timer only if this was its last wait and it has not fired yet.
					if (batch.waiting.size > 0 || batches.get(stepIndex) !== batch) return;
					batches.delete(stepIndex);
					batch.timer?.cancel();
				},
			};
		},
	};
}
