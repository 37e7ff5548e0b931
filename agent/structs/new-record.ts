import type { Indexed } from "../state/index.ts";

/**
 * Turns content that has not been stored yet into a record by adding placeholder indexes. To replace an existing
 * record, pass that record's `modifyIndex`.
 */
export function newRecord<Content>(content: Content, modifyIndex = 0): Content & Indexed {
	return { ...content, createIndex: 0, modifyIndex };
}

/** Returns a record without its indexes. */
export function recordContent<Item extends Indexed>(item: Item): Omit<Item, keyof Indexed> {
	const { createIndex: _created, modifyIndex: _modified, ...content } = item;
	return content;
}
