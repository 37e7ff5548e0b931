import type { Clock, Timer } from "../clock.ts";
import { TimerHeap } from "./timer-heap.ts";

/**
 * A clock that moves only when a test moves it. Timers run in the order in which they are due; those that are due at
 * the same time run in the order of their creation.
 */
export class FakeClock implements Clock {
	readonly #epochMs: number;
	readonly #pending = new TimerHeap();
	#nowMs = 0;
	#createdCount = 0;

	constructor(epochMs = Date.UTC(2026, 0, 1)) {
		this.#epochMs = epochMs;
	}

	nowMs(): number {
		return this.#epochMs + this.#nowMs;
	}

	monotonicMs(): number {
		return this.#nowMs;
	}

	after(delayMs: number, callback: () => void): Timer {
		const dueMs = this.#nowMs + Math.max(0, delayMs);
		const pending = { dueMs, order: this.#createdCount++, callback, cancelled: false, hasFired: false };
		this.#pending.push(pending);
		return { cancel: () => this.#pending.cancel(pending) };
	}

	/** Returns the number of timers that have not run yet. */
	get pendingCount(): number {
		return this.#pending.size;
	}

	/** Returns when the next timer is due (monotonic time); undefined if there is none. */
	get nextDueMs(): number | undefined {
		return this.#pending.peek()?.dueMs;
	}

	/** Moves to the next timer and runs it; returns false if there is none. */
	runNext(): boolean {
		const next = this.#pending.pop();
		if (next === undefined) return false;
		this.#nowMs = Math.max(this.#nowMs, next.dueMs);
		next.callback();
		return true;
	}

	/**
	 * Advances the clock by `ms`, and runs every timer that falls due on the way, including any timers that those create.
	 */
	advance(ms: number): void {
		const untilMs = this.#nowMs + ms;
		while ((this.nextDueMs ?? Number.POSITIVE_INFINITY) <= untilMs) this.runNext();
		this.#nowMs = untilMs;
	}

	/**
	 * Like `advance`, but after each timer it lets promises settle, so that code that awaited the timer sees the time at
	 * which it was woken. Everything that the code awaits must also be simulated.
	 */
	async advanceAsync(ms: number): Promise<void> {
		const untilMs = this.#nowMs + ms;
		await settle();
		while ((this.nextDueMs ?? Number.POSITIVE_INFINITY) <= untilMs) {
			this.runNext();
			await settle();
		}
		this.#nowMs = untilMs;
	}
}

/** Resolves when all pending promise callbacks have run. */
export function settle(): Promise<void> {
	return new Promise((resolve) => {
		setImmediate(resolve);
	});
}
