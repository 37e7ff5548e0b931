import type { Steps } from "../../lib/async/steps.ts";
import { compareUtf8 } from "../../lib/json/index.ts";
import type { KvPage, KvPageEntry, KvPageQuestion } from "../endpoints/index.ts";
import type { KvRecord } from "../state/index.ts";

/**
 * The number of bytes of keys and values that one search scans before it returns what it has found. Each key counts as
 * `keyCostBytes` more than its size.
 */
const searchedBytesMax = 64 * 1024 * 1024;
const keyCostBytes = 64;
const lineCharactersMax = 200;

/**
 * Returns one page of `records`, which must be all keys under the prefix, in byte order. The page lists the directory
 * or, if the query has search words, the keys that match them.
 */
export function* buildKvPage(records: readonly KvRecord[], query: KvPageQuestion): Steps<KvPage> {
	const { prefix, search } = query;
	const total = records.length - (isDirectoryMarker(records[0], prefix) ? 1 : 0);
	const words = search.toLowerCase().split(/\s+/).filter(Boolean);
	return {
		total,
		...(words.length === 0 ? listDirectory(records, query) : yield* searchKeys(records, words, query)),
	};
}

type PageContent = Omit<KvPage, "total">;

/**
 * Lists the entries directly under the prefix. The keys of a subdirectory are adjacent, so a binary search finds its
 * end without reading them all.
 */
function listDirectory(records: readonly KvRecord[], { prefix, after, limit }: KvPageQuestion): PageContent {
	const entries: KvPageEntry[] = [];
	const start = after === "" ? 0 : firstAfter(records, after);
	let position = start === 0 && isDirectoryMarker(records[0], prefix) ? 1 : start;

	while (entries.length < limit) {
		const record = records[position];
		if (record === undefined) return { entries };

		const slash = record.key.indexOf("/", prefix.length);
		if (slash < 0) {
			entries.push(toPageEntry(record));
			position++;
			continue;
		}

		const name = record.key.slice(0, slash + 1);
		const end = firstIndex(records, position, ({ key }) => !key.startsWith(name));
		entries.push({ name, count: end - position - (record.key === name ? 1 : 0) });
		position = end;
	}

	return { entries, ...(position < records.length ? nextCursor(entries.at(-1)?.name) : {}) };
}

/** Finds the keys that contain every word, in their name or, with `inValues`, in their value. */
function* searchKeys(
	records: readonly KvRecord[],
	words: readonly string[],
	{ after, limit, inValues }: KvPageQuestion,
): Steps<PageContent> {
	const entries: KvPageEntry[] = [];
	let searchedBytes = 0;
	const start = after === "" ? 0 : firstIndex(records, 0, ({ key }) => compareUtf8(key, after) > 0);

	for (let position = start; position < records.length; position++) {
		const record = records[position] as KvRecord;
		const found = matchRecord(record, words, inValues);
		if (found !== undefined) entries.push({ ...toPageEntry(record), ...found });

		searchedBytes += keyCostBytes + record.key.length + (inValues ? record.value.length : 0);
		const isFull = entries.length === limit || searchedBytes >= searchedBytesMax;
		if (isFull) return { entries, ...(position + 1 < records.length ? nextCursor(record.key) : {}) };
		yield;
	}

	return { entries };
}

/**
 * Matches a record against all words, ignoring case. Returns undefined if a word is missing. If some words occur only
 * in the value, the result includes the line with the first of them.
 */
function matchRecord(
	{ key, value, secret }: KvRecord,
	words: readonly string[],
	inValues: boolean,
): { readonly line?: string } | undefined {
	const name = key.toLowerCase();
	if (words.every((word) => name.includes(word))) return {};
	if (!inValues || secret) return undefined;

	const wordsNotInKey = words.filter((word) => !name.includes(word));
	const text = new TextDecoder().decode(value);
	const lowerText = text.toLowerCase();
	if (!wordsNotInKey.every((word) => lowerText.includes(word))) return undefined;
	return { line: findLineWith(text, wordsNotInKey[0] ?? "") };
}

/** Returns the first line that contains `word`. A long line is shortened to a part that includes the word. */
function findLineWith(text: string, word: string): string {
	// Some characters change length when converted to lower case, so the position may be slightly off.
	const position = Math.min(text.toLowerCase().indexOf(word), text.length);
	const start = text.lastIndexOf("\n", position - 1) + 1;
	const end = text.indexOf("\n", position);
	const line = text.slice(start, end < 0 ? undefined : end);

	const column = position - start;
	const excerptStart = column + word.length > lineCharactersMax ? column - Math.floor(lineCharactersMax / 4) : 0;
	return line.slice(excerptStart, excerptStart + lineCharactersMax).trim();
}

function toPageEntry({ key, value, flags, session, modifyIndex, secret }: KvRecord): KvPageEntry {
	const entry = {
		name: key,
		sizeBytes: value.length,
		flags,
		...(session === undefined ? {} : { session }),
		modifyIndex,
	};
	return secret ? { ...entry, sizeBytes: 0, secret } : entry;
}

function nextCursor(next: string | undefined): { readonly next?: string } {
	return next === undefined ? {} : { next };
}

/** Returns whether a record is the key that stands for the listed directory itself. */
function isDirectoryMarker(record: KvRecord | undefined, prefix: string): boolean {
	return record?.key === prefix && prefix.endsWith("/");
}

/** Returns the position after a page entry: after the key or, for a directory, after all of its keys. */
function firstAfter(records: readonly KvRecord[], name: string): number {
	const isDir = name.endsWith("/");
	return firstIndex(records, 0, ({ key }) => compareUtf8(key, name) > 0 && !(isDir && key.startsWith(name)));
}

/**
 * Returns the first position, starting at `from`, where `predicate` is true. It is a binary search, so `predicate` must
 * also be true for all later records.
 */
function firstIndex(records: readonly KvRecord[], from: number, predicate: (record: KvRecord) => boolean): number {
	let low = from;
	let high = records.length;
	while (low < high) {
		const middle = (low + high) >>> 1;
		if (predicate(records[middle] as KvRecord)) high = middle;
		else low = middle + 1;
	}
	return low;
}
