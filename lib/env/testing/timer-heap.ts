/** A timer of the fake clock. */
export interface Pending {
	readonly dueMs: number;
	/** Creation order: if two timers are due at the same time, the one that was created first runs first. */
	readonly order: number;
	/** Replaced when the timer is cancelled, because the closure can retain a lot of memory. */
	callback: () => void;
	cancelled: boolean;
	/** The timer is running or has run, so it is too late to cancel it. */
	taken: boolean;
}

/** A binary heap of timers, earliest first. Cancelled timers are skipped when they are due. */
export class TimerHeap {
	readonly #heap: Pending[] = [];
	#cancelled = 0;

	/** Returns the number of timers that are not cancelled. */
	get size(): number {
		return this.#heap.length - this.#cancelled;
	}

	push(timer: Pending): void {
		const heap = this.#heap;
		let at = heap.push(timer) - 1;

		while (at > 0) {
			const parent = (at - 1) >> 1;
			if (!isBefore(timer, heap[parent] as Pending)) break;
			heap[at] = heap[parent] as Pending;
			at = parent;
		}

		heap[at] = timer;
	}

	cancel(timer: Pending): void {
		if (timer.cancelled || timer.taken) return;
		timer.cancelled = true;
		timer.callback = nothing;
		this.#cancelled++;
	}

	peek(): Pending | undefined {
		while (this.#heap[0]?.cancelled === true) {
			this.#removeFirst();
			this.#cancelled--;
		}
		return this.#heap[0];
	}

	/** Removes and returns the next timer. */
	pop(): Pending | undefined {
		const first = this.peek();
		if (first === undefined) return undefined;
		this.#removeFirst();
		first.taken = true;
		return first;
	}

	#removeFirst(): void {
		const heap = this.#heap;
		const last = heap.pop() as Pending;
		if (heap.length === 0) return;

		let at = 0;
		for (;;) {
			let child = 2 * at + 1;
			if (child >= heap.length) break;
			if (child + 1 < heap.length && isBefore(heap[child + 1] as Pending, heap[child] as Pending)) child++;
			if (!isBefore(heap[child] as Pending, last)) break;
			heap[at] = heap[child] as Pending;
			at = child;
		}

		heap[at] = last;
	}
}

function nothing(): void {
	// This replaces the callback of a cancelled timer.
}

function isBefore(a: Pending, b: Pending): boolean {
	return a.dueMs < b.dueMs || (a.dueMs === b.dueMs && a.order < b.order);
}
