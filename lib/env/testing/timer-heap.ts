/** A timer of the fake clock. */
export interface PendingTimer {
	readonly dueMs: number;
	/** Creation order: if two timers are due at the same time, the one that was created first runs first. */
	readonly order: number;
	/** Replaced by a no-op when the timer is cancelled, because the original closure can retain a lot of memory. */
	callback: () => void;
	cancelled: boolean;
	/** Whether the timer is running or has run, in which case it is too late to cancel it. */
	hasFired: boolean;
}

/**
 * A binary heap of timers, earliest first. A cancelled timer stays in the heap, and is discarded when it reaches the
 * top.
 */
export class TimerHeap {
	readonly #heap: PendingTimer[] = [];
	#cancelledCount = 0;

	/** Returns the number of timers that are not cancelled. */
	get size(): number {
		return this.#heap.length - this.#cancelledCount;
	}

	push(timer: PendingTimer): void {
		const heap = this.#heap;
		let at = heap.push(timer) - 1;

		// Sift the new timer up to its position.
		while (at > 0) {
			const parent = (at - 1) >> 1;
			if (!isBefore(timer, heap[parent] as PendingTimer)) break;
			heap[at] = heap[parent] as PendingTimer;
			at = parent;
		}

		heap[at] = timer;
	}

	cancel(timer: PendingTimer): void {
		if (timer.cancelled || timer.hasFired) return;
		timer.cancelled = true;
		timer.callback = noop;
		this.#cancelledCount++;
	}

	peek(): PendingTimer | undefined {
		while (this.#heap[0]?.cancelled === true) {
			this.#removeFirst();
			this.#cancelledCount--;
		}
		return this.#heap[0];
	}

	/** Removes and returns the next timer. */
	pop(): PendingTimer | undefined {
		const first = this.peek();
		if (first === undefined) return undefined;
		this.#removeFirst();
		first.hasFired = true;
		return first;
	}

	#removeFirst(): void {
		const heap = this.#heap;
		const last = heap.pop() as PendingTimer;
		if (heap.length === 0) return;

		// Move the last timer to the top, and sift it down to its position.
		let at = 0;
		for (;;) {
			let child = 2 * at + 1;
			if (child >= heap.length) break;
			if (child + 1 < heap.length && isBefore(heap[child + 1] as PendingTimer, heap[child] as PendingTimer)) child++;
			if (!isBefore(heap[child] as PendingTimer, last)) break;
			heap[at] = heap[child] as PendingTimer;
			at = child;
		}

		heap[at] = last;
	}
}

function noop(): void {
	// This replaces the callback of a cancelled timer.
}

function isBefore(a: PendingTimer, b: PendingTimer): boolean {
	return a.dueMs < b.dueMs || (a.dueMs === b.dueMs && a.order < b.order);
}
