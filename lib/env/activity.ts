import { untilNextTickMs } from "./aligned-timers.ts";
import type { Clock } from "./clock.ts";
import { pause } from "./pause.ts";

/**
 * The process counts as active for this long after an event, because the event causes follow-up work such as a reload,
 * probes and reports.
 */
const settleMs = 10_000;

/** How often a loop polls shortly after an event, and how often while the process is idle. */
interface PollIntervals {
	readonly activeMs: number;
	readonly idleMs: number;
}

/**
 * Tracks whether a process is active or idle, to save CPU time in its polling loops. While the process is idle, the
 * loops poll less often and at the same moments, so that it wakes up rarely. An event wakes them all immediately.
 */
export class Activity {
	readonly #clock: Clock;
	readonly #sleepers = new Set<() => void>();
	#activeUntilMs: number;

	constructor(clock: Clock) {
		this.#clock = clock;
		this.#activeUntilMs = clock.monotonicMs() + settleMs;
	}

	get isIdle(): boolean {
		return this.#clock.monotonicMs() >= this.#activeUntilMs;
	}

	/** Reports an event: marks the process as active, and wakes the idle loops. */
	notify(): void {
		this.#activeUntilMs = this.#clock.monotonicMs() + settleMs;
		this.wakeOnce();
	}

	/** Wakes the idle loops without marking the process as active. Use it for an event that causes no follow-up work. */
	wakeOnce(): void {
		const sleepers = [...this.#sleepers];
		this.#sleepers.clear();
		for (const wake of sleepers) wake();
	}

	/** Calls `wake` at the next event, unless the returned function is called first. */
	onNextEvent(wake: () => void): () => void {
		this.#sleepers.add(wake);
		return () => void this.#sleepers.delete(wake);
	}

	/**
	 * Resolves when the next poll is due, or when the signal is aborted. If `hasWork` is true, the short interval is used
	 * even while the process is idle.
	 */
	pause({ activeMs, idleMs }: PollIntervals, signal: AbortSignal, hasWork = false): Promise<void> {
		if (hasWork || !this.isIdle || signal.aborted) return pause(activeMs, this.#clock, signal);

		return new Promise((resolve) => {
			const wake = () => {
				timer.cancel();
				unsubscribe();
				signal.removeEventListener("abort", wake);
				resolve();
			};
			const timer = this.#clock.after(untilNextTickMs(idleMs, this.#clock), wake);
			const unsubscribe = this.onNextEvent(wake);
			signal.addEventListener("abort", wake);
		});
	}
}
