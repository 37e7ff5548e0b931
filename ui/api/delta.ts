import type { StreamEvent } from "./event-stream.ts";

/** The changes to a list since the previous event. Items are identified by their keys. */
interface Delta<Item> {
	readonly Added: Readonly<Record<string, Item>>;
	readonly Changed: Readonly<Record<string, Item>>;
	readonly Removed: readonly string[];
}

/**
 * Applies a stream event to a map of items. A `snapshot` event replaces all items, and any other event is a `Delta`.
 * Returns whether anything changed.
 */
export function applyEvent<Item>(items: Map<string, Item>, { name, data }: StreamEvent): boolean {
	if (name === "snapshot") {
		items.clear();
		for (const [key, item] of Object.entries(JSON.parse(data) as Record<string, Item>)) items.set(key, item);
		return true;
	}

	const { Added: added, Changed: changed, Removed: removed } = JSON.parse(data) as Delta<Item>;
	const upserts = [...Object.entries(added), ...Object.entries(changed)];
	for (const [key, item] of upserts) items.set(key, item);
	for (const key of removed) items.delete(key);
	return upserts.length + removed.length > 0;
}
