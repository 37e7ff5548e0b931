import type { Indexed } from "../state/index.ts";

/**
 * Returns a record for content that is not in the catalog yet. To replace an existing record, pass its `modifyIndex`;
 * otherwise it is 0.
 */
export function newRecord<Content>(content: Content, modifyIndex = 0): Content & Indexed {
	return { ...content, createIndex: 0, modifyIndex };
}

/** Returns a record without its indexes. */
export function recordContent<Item extends Indexed>(item: Item): Omit<Item, keyof Indexed> {
	const { createIndex: _created, modifyIndex: _modified, ...content } = item;
	return content;
}
