import { type Steps, withoutPause } from "../async/steps.ts";
import { quoteShort } from "../text/index.ts";
import { blanks, type Cursor, createCursor, describeNext } from "./cursor.ts";
import { takeHeredoc } from "./heredoc.ts";
import type { ConfigEntry, ConfigNode, ConfigObject, Position } from "./node.ts";
import { takeNumber } from "./number.ts";
import { takeHclString } from "./string.ts";

/** Maximum nesting of objects and lists; deeper nesting is an error. */
const depthMax = 100;

/**
 * Reads HCL 1: `key = value`, blocks with labels, lists, heredocs, comments. Several arguments can be on one line, with
 * or without commas.
 *
 * Error: `CONFIG_SYNTAX`; its message starts with `FILE:LINE:COLUMN: `.
 */
export function parseHcl(text: string, file: string): ConfigObject {
	return withoutPause(readHcl(text, file));
}

/** Works like `parseHcl`, but can pause, so that a large file does not block the event loop. */
export function* readHcl(text: string, file: string): Steps<ConfigObject> {
	const cursor = createCursor(text, file);
	const at = cursor.position();
	const entries = yield* takeEntries(cursor, 0);
	if (!cursor.ended) throw cursor.fail(`expected a key, found ${describeNext(cursor)}`);
	return { kind: "object", entries, at };
}

/** Reads entries up to a closing brace or the end of the file. */
function* takeEntries(cursor: Cursor, depth: number): Steps<ConfigEntry[]> {
	const entries: ConfigEntry[] = [];
	for (;;) {
		yield* skipBlanks(cursor);
		if (cursor.ended || cursor.peek() === "}") return entries;
		entries.push(yield* takeEntry(cursor, depth));
		yield* skipBlanks(cursor);
		if (cursor.peek() === ",") cursor.skip(1);
	}
}

/** Reads one entry: either `key = value`, or a block such as `key "label" { ... }` with any number of labels. */
function* takeEntry(cursor: Cursor, depth: number): Steps<ConfigEntry> {
	const keys: { readonly key: string; readonly at: Position }[] = [];
	for (;;) {
		const at = cursor.position();
		const key = cursor.peek() === '"' ? yield* takeHclString(cursor) : cursor.take(/[\p{L}_][\p{L}\p{Nd}_.-]*/uy);
		if (key === undefined) break;
		// Each label adds a level of nesting.
		if (depth + keys.length > depthMax) throw tooDeepError(cursor);
		keys.push({ key, at });
		yield* skipBlanks(cursor);
	}

	const [first, ...labels] = keys;
	if (first === undefined) {
		const advice = cursor.at("---") ? "; YAML is not supported, use HCL or JSON" : "";
		throw cursor.fail(`expected a key, found ${describeNext(cursor)}${advice}`);
	}

	if (cursor.peek() === "=") {
		if (labels.length > 0) {
			const name = quoteShort(first.key);
			throw cursor.fail(
				`${name} has a label, so it must be followed by "{", not "="; to assign a value, use ${formatKey(first.key)} = ...`,
			);
		}
		cursor.skip(1);
		yield* skipBlanks(cursor);
		return { key: first.key, at: first.at, value: yield* takeValue(cursor, depth + 1) };
	}

	if (cursor.peek() !== "{") {
		const key = keys.at(-1)?.key ?? "";
		const advice = cursor.peek() === ":" ? `; use ${formatKey(key)} = ... (YAML is not supported)` : "";
		throw cursor.fail(`expected "=" or "{" after the key ${quoteShort(key)}, found ${describeNext(cursor)}${advice}`);
	}

	// Each label wraps the block's body in another object: `a "b" { ... }` becomes `a = { b = { ... } }`.
	let value: ConfigNode = yield* takeObject(cursor, depth + keys.length);
	for (const label of labels.reverse()) {
		value = { kind: "object", entries: [{ key: label.key, at: label.at, value }], at: label.at };
	}
	return { key: first.key, at: first.at, value };
}

/** Formats a key as it would appear in a file, with quotes only if it needs them. */
function formatKey(key: string): string {
	return /^[\p{L}_][\p{L}\p{Nd}_.-]*$/u.test(key) ? key : quoteShort(key);
}

function tooDeepError(cursor: Cursor): Error {
	return cursor.fail(`objects and lists are nested more than ${depthMax} levels deep`);
}

function* takeObject(cursor: Cursor, depth: number): Steps<ConfigObject> {
	if (depth > depthMax) throw tooDeepError(cursor);

	const at = cursor.position();
	cursor.skip(1);
	const entries = yield* takeEntries(cursor, depth);
	if (cursor.ended) throw cursor.fail('expected "}", found the end of the file', at);
	cursor.skip(1);
	return { kind: "object", entries, at };
}

function* takeList(cursor: Cursor, depth: number): Steps<ConfigNode> {
	if (depth > depthMax) throw tooDeepError(cursor);

	const at = cursor.position();
	const items: ConfigNode[] = [];
	cursor.skip(1);

	for (;;) {
		yield* skipBlanks(cursor);
		if (cursor.peek() === "]") break;
		if (cursor.ended) throw cursor.fail('expected "]", found the end of the file', at);
		items.push(yield* takeValue(cursor, depth + 1));
		yield* skipBlanks(cursor);
		if (cursor.peek() === ",") cursor.skip(1);
		else if (cursor.peek() !== "]") throw cursor.fail(`expected "," or "]" in the list, found ${describeNext(cursor)}`);
	}

	cursor.skip(1);
	return { kind: "list", items, at };
}

function* takeValue(cursor: Cursor, depth: number): Steps<ConfigNode> {
	const at = cursor.position();
	const character = cursor.peek();
	if (character === '"') return { kind: "string", value: yield* takeHclString(cursor), at };
	if (character === "{") return yield* takeObject(cursor, depth);
	if (character === "[") return yield* takeList(cursor, depth);
	if (cursor.at("<<")) return { kind: "string", value: yield* takeHeredoc(cursor), at };
	if (/[-\d]/.test(character)) return takeNumber(cursor);

	const word = cursor.take(/[\p{L}_][\p{L}\p{Nd}_.-]*/uy);
	if (word === "true" || word === "false") return { kind: "bool", value: word === "true", at };
	if (word !== undefined) {
		const suggestion = boolWords.get(word.toLowerCase()) ?? `"${word}"`;
		throw cursor.fail(`expected a value, found the word ${word}; use ${suggestion}`, at);
	}
	throw cursor.fail(`expected a value, found ${describeNext(cursor)}`);
}

/**
 * Maps words that other formats use for booleans to the spelling to suggest. HCL accepts only `true` and `false`, in
 * lower case.
 */
const boolWords: ReadonlyMap<string, string> = new Map([
	...["true", "yes", "on"].map((word) => [word, "true"] as const),
	...["false", "no", "off"].map((word) => [word, "false"] as const),
]);

/** Skips whitespace, newlines and comments (`#`, `//`, `/* ... *\/`). */
function* skipBlanks(cursor: Cursor): Steps<void> {
	for (;;) {
		if (cursor.isPauseDue()) yield;
		if (cursor.take(blanks) !== undefined || cursor.take(/#[^\n]*|\/\/[^\n]*/y) !== undefined) continue;
		if (!cursor.at("/*")) return;
		const at = cursor.position();
		if (cursor.take(/\/\*[\s\S]*?\*\//y) === undefined) throw cursor.fail('the comment has no closing "*/"', at);
	}
}
