import { type Steps, withoutPause } from "../async/steps.ts";
import type { DiscoError } from "../errors.ts";
import { quoteShort } from "../text/index.ts";
import { blanks, type Cursor, createCursor, describeNext } from "./cursor.ts";
import type { ConfigEntry, ConfigNode, ConfigObject, Position } from "./node.ts";
import { describeUnknownEscape } from "./string.ts";

const depthMax = 100;

/**
 * Reads a JSON file (RFC 8259) into the same tree as HCL, with positions. The file must contain an object.
 *
 * Error: `CONFIG_SYNTAX`; its message starts with `FILE:LINE:COLUMN: `.
 */
export function parseJsonConfig(text: string, file: string): ConfigObject {
	return withoutPause(readJsonConfig(text, file));
}

/** Works like `parseJsonConfig`, but can pause, so that a large file does not block the event loop. */
export function* readJsonConfig(text: string, file: string): Steps<ConfigObject> {
	const cursor = createCursor(text, file);
	skipBlanks(cursor);
	if (cursor.peek() !== "{") throw cursor.fail(`expected "{", found ${describeNext(cursor)}${commentAdvice(cursor)}`);

	const root = yield* takeObject(cursor, 0);
	skipBlanks(cursor);
	if (!cursor.ended) throw cursor.fail(`expected the end of the file, found ${describeNext(cursor)}`);
	return root;
}

function* takeValue(cursor: Cursor, depth: number): Steps<ConfigNode> {
	if (depth > depthMax) throw cursor.fail(`objects and lists are nested more than ${depthMax} levels deep`);

	const at = cursor.position();
	switch (cursor.peek()) {
		case "{":
			return yield* takeObject(cursor, depth);
		case "[":
			return { kind: "list", items: yield* takeSeparated(cursor, "]", () => takeValue(cursor, depth + 1)), at };
		case '"':
			return { kind: "string", value: takeString(cursor), at };
	}

	const number = cursor.take(/-?(?:0|[1-9]\d*)(?:\.\d+)?(?:[eE][-+]?\d+)?(?![\w.])/y);
	if (number !== undefined) return { kind: "number", value: Number(number), text: number, at };

	const word = cursor.take(/(?:true|false|null)\b/y);
	if (word === undefined) {
		const advice = cursor.peek() === "]" ? "; delete the comma before it" : commentAdvice(cursor);
		throw cursor.fail(`expected a value, found ${describeNext(cursor)}${advice}`);
	}
	return word === "null" ? { kind: "null", at } : { kind: "bool", value: word === "true", at };
}

function* takeObject(cursor: Cursor, depth: number): Steps<ConfigObject> {
	const at = cursor.position();
	return { kind: "object", entries: yield* takeSeparated(cursor, "}", () => takeEntry(cursor, depth)), at };
}

function* takeEntry(cursor: Cursor, depth: number): Steps<ConfigEntry> {
	const at = cursor.position();
	if (cursor.peek() !== '"') {
		const advice = cursor.peek() === "}" ? "; delete the comma before it" : commentAdvice(cursor);
		throw cursor.fail(`expected a key in double quotes, found ${describeNext(cursor)}${advice}`);
	}

	const key = takeString(cursor);
	skipBlanks(cursor);
	if (cursor.peek() !== ":")
		throw cursor.fail(`expected ":" after the key ${quoteShort(key)}, found ${describeNext(cursor)}`);
	cursor.skip(1);
	skipBlanks(cursor);
	return { key, at, value: yield* takeValue(cursor, depth + 1) };
}

/** Reads an opening bracket, elements separated by commas, and the closing bracket. */
function* takeSeparated<T>(cursor: Cursor, closing: string, takeElement: () => Steps<T>): Steps<T[]> {
	const elements: T[] = [];
	cursor.skip(1);
	skipBlanks(cursor);
	if (cursor.peek() === closing) {
		cursor.skip(1);
		return elements;
	}

	for (;;) {
		if (cursor.isPauseDue()) yield;
		elements.push(yield* takeElement());
		skipBlanks(cursor);
		const separator = cursor.peek();
		if (separator !== "," && separator !== closing) {
			throw cursor.fail(`expected "," or "${closing}", found ${describeNext(cursor)}${commentAdvice(cursor)}`);
		}
		cursor.skip(1);
		if (separator === closing) return elements;
		skipBlanks(cursor);
	}
}

function takeString(cursor: Cursor): string {
	const start = cursor.position();
	// biome-ignore lint/suspicious/noControlCharactersInRegex: RFC 8259 section 7 forbids exactly these inside a string
	const literal = cursor.take(/"(?:[^"\\\u0000-\u001f]|\\(?:["\\/bfnrt]|u[0-9a-fA-F]{4}))*"/y);
	if (literal === undefined) throw invalidStringError(cursor, start);
	return JSON.parse(literal) as string;
}

/** Returns an error that explains why the string at the cursor is invalid. */
function invalidStringError(cursor: Cursor, start: Position): DiscoError {
	// biome-ignore lint/suspicious/noControlCharactersInRegex: these end the valid part of the string
	cursor.take(/"(?:[^"\\\u0000-\u001f]|\\(?:["\\/bfnrt]|u[0-9a-fA-F]{4}))*/y);
	if (cursor.peek() === "\\") return cursor.fail(describeUnknownEscape(cursor));
	if (cursor.ended || cursor.peek() === "\n") return cursor.fail("the string has no closing quote", start);
	return cursor.fail(
		`the string contains the character ${quoteShort(cursor.peek())}, which JSON allows only as an escape`,
	);
}

/** Returns advice to append to an error message if a comment begins at the cursor, and otherwise an empty string. */
function commentAdvice(cursor: Cursor): string {
	return cursor.at("//") || cursor.at("/*") || cursor.at("#") ? "; JSON has no comments: delete it, or use HCL" : "";
}

function skipBlanks(cursor: Cursor): void {
	cursor.take(blanks);
}
