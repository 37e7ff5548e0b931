import type { ReadonlySignal } from "@preact/signals";
import { applyEvent } from "./delta.ts";
import { readEvents } from "./event-stream.ts";
import { type Live, redrawMs, type Show, useFollowed } from "./live.ts";
import { fetchJson } from "./request.ts";

/**
 * Reads a list once, then applies the changes that the agent streams. `rowKey` must return the same key for an item as
 * the agent uses in `?stream&delta`. The list has no particular order. If `path` depends on props, give the calling
 * component a `key` that remounts it when they change.
 */
export function useLiveList<Item>(path: string, rowKey: (item: Item) => string): ReadonlySignal<Live<readonly Item[]>> {
	return useFollowed((show, signal) => followList(path, rowKey, show, signal));
}

async function followList<Item>(
	path: string,
	rowKey: (item: Item) => string,
	show: Show<readonly Item[]>,
	signal: AbortSignal,
): Promise<void> {
	const { value, index, isPartial } = await fetchJson<readonly Item[]>(path, signal);
	const items = new Map(value.map((item) => [rowKey(item), item]));
	show({ value, isPartial });

	const redraw = throttle(redrawMs, () => {
		if (!signal.aborted) show({ value: [...items.values()], isPartial });
	});
	await readEvents({ path, index }, signal, (event) => {
		if (applyEvent(items, event)) redraw();
	});
}

/**
 * Returns a function that calls `callback` at most once every `ms`. The first call runs immediately. Any calls during
 * the following pause are combined into one, which runs when the pause ends.
 */
function throttle(ms: number, callback: () => void): () => void {
	let isPaused = false;
	let hasPendingCall = false;

	const run = () => {
		hasPendingCall = isPaused;
		if (isPaused) return;

		isPaused = true;
		callback();
		setTimeout(() => {
			isPaused = false;
			if (hasPendingCall) run();
		}, ms);
	};

	return run;
}
