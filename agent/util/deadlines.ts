import type { Clock, Timer } from "../../lib/env/index.ts";

/** Due times are rounded up to a multiple of this, so that one timer serves many waits. */
const stepMs = 250;
/** Waits shorter than this are not rounded, and get their own timer. */
const exactMs = 10_000;

/** Something that waits for a deadline, such as a blocking query. */
export interface Waiting {
	/** Called when the time is up, unless the timer was cancelled. */
	onDue(): void;
}

/**
 * Times out long waits in batches. There may be thousands, each due at a different time, and a timer for each would
 * cost more than the wait itself.
 */
export interface Deadlines {
	/** Calls `onDue` once after `delayMs`, or slightly later for a long wait, unless the returned timer is cancelled. */
	add(waiting: Waiting, delayMs: number): Timer;
}

/** The waits that are due in the same interval of `stepMs`, and the timer that they share. */
class Step implements Timer {
	readonly waiting = new Set<Waiting>();
	timer: Timer | undefined;

	cancel(): void {
		this.timer?.cancel();
	}
}

export function createDeadlines(clock: Clock): Deadlines {
	const steps = new Map<number, Step>();

	function getOrCreateStep(stepIndex: number): Step {
		const known = steps.get(stepIndex);
		if (known !== undefined) return known;

		const step = new Step();
		steps.set(stepIndex, step);
		step.timer = clock.after(stepIndex * stepMs - clock.monotonicMs(), () => {
			steps.delete(stepIndex);
			for (const waiting of step.waiting) waiting.onDue();
		});
		return step;
	}

	return {
		add(waiting, delayMs) {
			if (delayMs < exactMs) return clock.after(delayMs, () => waiting.onDue());

			const stepIndex = Math.ceil((clock.monotonicMs() + delayMs) / stepMs);
			const step = getOrCreateStep(stepIndex);
			step.waiting.add(waiting);

			return {
				cancel() {
					step.waiting.delete(waiting);

					// Cancel the shared timer only if this was its last wait and it has not fired yet.
					if (step.waiting.size > 0 || steps.get(stepIndex) !== step) return;
					steps.delete(stepIndex);
					step.timer?.cancel();
				},
			};
		},
	};
}
