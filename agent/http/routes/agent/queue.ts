import type { EndSignal } from "../../../endpoints/index.ts";

/** Items that its reader has not taken yet. */
export interface Queue<Item> {
	/** Adds an item. If there are more than the maximum, the oldest one is dropped. */
	push(item: Item): void;
	/** Returns the items in order as they arrive, until the signal is aborted. It supports only one reader. */
	items(): AsyncIterable<Item>;
}

/** Creates a queue for at most `max` waiting items. It ends when `signal` is aborted. */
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
			const end = () => wake();
			signal.addEventListener("abort", end);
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
				signal.removeEventListener("abort", end);
			}
		},
	};
}
