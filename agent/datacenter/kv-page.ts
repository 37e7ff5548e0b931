import type { Steps } from "../../lib/async/steps.ts";
import { compareUtf8 } from "../../lib/json/index.ts";
import type { KvPage, KvPageEntry, KvPageQuestion } from "../endpoints/index.ts";
import type { KvRecord } from "../state/index.ts";

/** Number of bytes in names and values that one search looks at before it returns what it has found. Each key counts for some more. */
const searchedBytesMax = 64 * 1024 * 1024;
const keyCostBytes = 64;
const lineCharactersMax = 200;

/** Returns one page of `records`, which are all keys below the prefix in byte order. */
export function* pageOf(records: readonly KvRecord[], question: KvPageQuestion): Steps<KvPage> {
	const { prefix, search } = question;
	const total = records.length - (isMark(records[0], prefix) ? 1 : 0);
	const words = search.toLowerCase().split(/\s+/).filter(Boolean);
	return {
		total,
		...(words.length === 0 ? dirPage(records, question) : yield* foundPage(records, words, question)),
	};
}

type Found = Omit<KvPage, "total">;

/** Lists what is directly below the prefix. The keys of a folder follow each other, so that its end is found without reading all of them. */
function dirPage(records: readonly KvRecord[], { prefix, after, limit }: KvPageQuestion): Found {
	const entries: KvPageEntry[] = [];
	const start = after === "" ? 0 : firstAfter(records, after);
	let at = start === 0 && isMark(records[0], prefix) ? 1 : start;
	while (entries.length < limit) {
		const record = records[at];
		if (record === undefined) return { entries };
		const slash = record.key.indexOf("/", prefix.length);
		if (slash < 0) {
			entries.push(entryOf(record));
			at++;
			continue;
		}
		const name = record.key.slice(0, slash + 1);
		const end = firstIndex(records, at, ({ key }) => !key.startsWith(name));
		entries.push({ name, count: end - at - (record.key === name ? 1 : 0) });
		at = end;
	}
	return { entries, ...(at < records.length ? nextOf(entries.at(-1)?.name) : {}) };
}

/** Finds the keys that contain all words in their name or, if asked for, in their value. */
function* foundPage(
	records: readonly KvRecord[],
	words: readonly string[],
	{ after, limit, inValues }: KvPageQuestion,
): Steps<Found> {
	const entries: KvPageEntry[] = [];
	let searchedBytes = 0;
	const start = after === "" ? 0 : firstIndex(records, 0, ({ key }) => compareUtf8(key, after) > 0);
	for (let at = start; at < records.length; at++) {
		const record = records[at] as KvRecord;
		const found = match(record, words, inValues);
		if (found !== undefined) entries.push({ ...entryOf(record), ...found });
		searchedBytes += keyCostBytes + record.key.length + (inValues ? record.value.length : 0);
		const isFull = entries.length === limit || searchedBytes >= searchedBytesMax;
		if (isFull) return { entries, ...(at + 1 < records.length ? nextOf(record.key) : {}) };
		yield;
	}
	return { entries };
}

/** Returns undefined if a word is missing. Case is ignored. */
function match(
	{ key, value }: KvRecord,
	words: readonly string[],
	inValues: boolean,
): { readonly line?: string } | undefined {
	const name = key.toLowerCase();
	if (words.every((word) => name.includes(word))) return {};
	if (!inValues) return undefined;
	const missing = words.filter((word) => !name.includes(word));
	const text = new TextDecoder().decode(value);
	const folded = text.toLowerCase();
	if (!missing.every((word) => folded.includes(word))) return undefined;
	return { line: lineWith(text, missing[0] ?? "") };
}

/** Returns the line that contains a word. A long line is cut, so that the word is still in it. */
function lineWith(text: string, word: string): string {
	// Some characters change their length in lower case. Then the place is only near the word.
	const at = Math.min(text.toLowerCase().indexOf(word), text.length);
	const start = text.lastIndexOf("\n", at - 1) + 1;
	const end = text.indexOf("\n", at);
	const line = text.slice(start, end < 0 ? undefined : end);
	const before = at - start;
	const cut = before + word.length > lineCharactersMax ? before - Math.floor(lineCharactersMax / 4) : 0;
	return line.slice(cut, cut + lineCharactersMax).trim();
}

function entryOf({ key, value, flags, session, modifyIndex }: KvRecord): KvPageEntry {
	return { name: key, sizeBytes: value.length, flags, ...(session === undefined ? {} : { session }), modifyIndex };
}

function nextOf(next: string | undefined): { readonly next?: string } {
	return next === undefined ? {} : { next };
}

/** Returns whether a record is the mark of the folder that is listed. */
function isMark(record: KvRecord | undefined, prefix: string): boolean {
	return record?.key === prefix && prefix.endsWith("/");
}

/** Returns the position behind an entry of a page: behind a key, or behind everything in a folder. */
function firstAfter(records: readonly KvRecord[], name: string): number {
	const isDir = name.endsWith("/");
	return firstIndex(records, 0, ({ key }) => compareUtf8(key, name) > 0 && !(isDir && key.startsWith(name)));
}

/** Returns the first position from `from` on at which `isBehind` holds. It must hold for all later ones, too. */
function firstIndex(records: readonly KvRecord[], from: number, isBehind: (record: KvRecord) => boolean): number {
	let low = from;
	let high = records.length;
	while (low < high) {
		const middle = (low + high) >>> 1;
		if (isBehind(records[middle] as KvRecord)) high = middle;
		else low = middle + 1;
	}
	return low;
}
