import type { EndSignal } from "../../../endpoints/index.ts";

/** A bounded queue of items that its reader has not consumed yet. */
export interface Queue<Item> {
	/** Adds an item. If the queue is full, the oldest item is dropped. */
	push(item: Item): void;
	/** Yields the items in order as they arrive, until the signal is aborted. Only one reader is supported. */
	items(): AsyncIterable<Item>;
}

/** Creates a queue that holds at most `max` items. Reading stops when `signal` is aborted. */
export function createQueue<Item>(max: number, signal: EndSignal): Queue<Item> {
	let waiting: Item[] = [];
	let wake: () => void = () => {};

	return {
		push(item) {
			waiting.push(item);
			if (waiting.length > max) waiting.shift();
			wake();
		},

		async *items() {
			const onAbort = () => wake();
			signal.addEventListener("abort", onAbort);

			try {
				while (!signal.aborted) {
					const ready = waiting;
					waiting = [];
					yield* ready;

					if (waiting.length > 0 || signal.aborted) continue;
					await new Promise<void>((resolve) => {
						wake = resolve;
					});
				}
			} finally {
				signal.removeEventListener("abort", onAbort);
			}
		},
	};
}
