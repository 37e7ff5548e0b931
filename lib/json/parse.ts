import { type Steps, withoutPause } from "../async/steps.ts";
import { DiscoError } from "../errors.ts";
import { type Position, readNumber } from "./number.ts";
import { skipSpace, stepLength, unexpectedCharacterError } from "./reader.ts";
import { readLongString, readString } from "./string.ts";

/**
 * A parsed JSON value. Objects are Maps, in which a repeated name has its last value. Integers beyond 2^53 with up to
 * 1,000 digits are bigint.
 */
export type Json = string | number | bigint | boolean | null | readonly Json[] | ReadonlyMap<string, Json>;

/**
 * The maximum depth of nesting. Deeper values are rejected, because code that walks them recursively could overflow the
 * stack.
 */
const depthMax = 200;

/** Limits the total number of values in a text, and the number of members in one object. */
export interface JsonLimits {
	readonly valuesMax: number;
	readonly membersMax: number;
}

const noLimits: JsonLimits = { valuesMax: Number.POSITIVE_INFINITY, membersMax: Number.POSITIVE_INFINITY };

/**
 * Returns the first JSON value in `text` and ignores what follows it, as Go's `json.Decoder` does. Fails with
 * `JSON_INVALID` if the text is invalid or exceeds a limit. The message is `EOF` if there is only whitespace,
 * `unexpected EOF` if the value is incomplete, and otherwise names the unexpected character and its context, in Go's
 * words.
 */
export function parseFirstJson(text: string, limits = noLimits): Json {
	return withoutPause(readJson({ text, at: 0 }, limits));
}

/**
 * Returns the first syntax error in a JSON text, with its offset in UTF-16 code units, or undefined if the text is
 * valid. Any text after the first value counts as an error.
 */
export function findJsonSyntaxError(text: string): { readonly offset: number; readonly reason: string } | undefined {
	const reader: Position = { text, at: 0 };
	try {
		withoutPause(readJson(reader));
		skipSpace(reader);
		if (reader.at === text.length) return undefined;
		return { offset: reader.at, reason: "more text follows the value" };
	} catch (error) {
		if (!(error instanceof DiscoError)) throw error;
		const isTruncated = error.message.endsWith("EOF");
		return { offset: reader.at, reason: isTruncated ? "the text ends before the value is complete" : error.message };
	}
}

/**
 * A list or an object whose end has not been read yet. In an object, `name` is the name of the member that is being
 * read.
 */
interface OpenContainer {
	readonly values: Json[] | Map<string, Json>;
	name: string;
}

/**
 * Works like `parseFirstJson`, but can pause. It reads the value at the position, and advances past it.
 *
 * The parser uses no recursion: `open` is a stack of the lists and objects that are still being read, and each
 * iteration reads one value.
 */
export function* readJson(reader: Position, limits = noLimits): Steps<Json> {
	skipSpace(reader);
	if (reader.at >= reader.text.length) throw new DiscoError("JSON_INVALID", "EOF");

	const open: OpenContainer[] = [];
	let pauseAt = reader.at + stepLength;
	for (let count = 1; ; count++) {
		if (reader.at >= pauseAt) {
			pauseAt = reader.at + stepLength;
			yield;
		}

		const innermost = open.length === 0 ? undefined : open[open.length - 1];
		if (innermost?.values instanceof Map) {
			expectName(reader, innermost.values.size, limits.membersMax);
			innermost.name = readString(reader) ?? (yield* readLongString(reader));
			skipColon(reader);
		}

		checkLimits(open.length, count, limits.valuesMax);
		skipSpace(reader);
		const value =
			reader.text[reader.at] === '"'
				? (readString(reader) ?? (yield* readLongString(reader)))
				: beginValue(reader, open);

		const root = value === undefined ? undefined : addValue(reader, open, value);
		if (root !== undefined) return root;
	}
}

/** Checks that another member is allowed in an object that has `count` members, and that a name comes next. */
function expectName(reader: Position, count: number, membersMax: number): void {
	if (count >= membersMax) throw new DiscoError("JSON_INVALID", `more than ${membersMax} members in one object`);
	skipSpace(reader);
	if (reader.text[reader.at] !== '"')
		throw unexpectedCharacterError(reader, "looking for beginning of object key string");
}

function skipColon(reader: Position): void {
	if (!consume(reader, ":")) throw unexpectedCharacterError(reader, "after object key");
}

function checkLimits(depth: number, count: number, valuesMax: number): void {
	if (depth > depthMax) throw new DiscoError("JSON_INVALID", `nested deeper than ${depthMax} levels`);
	if (count > valuesMax) throw new DiscoError("JSON_INVALID", `more than ${valuesMax} values`);
}

/** Skips whitespace, and then `character` if it comes next. Returns whether it did. */
function consume(reader: Position, character: string): boolean {
	skipSpace(reader);
	if (reader.text[reader.at] !== character) return false;
	reader.at++;
	return true;
}

/** All empty objects share this map. Otherwise, each two-character `{}` in the input would cost 200 bytes of memory. */
const emptyObject: ReadonlyMap<string, Json> = new Map();

/**
 * Reads a value that is not a string. If the value is a non-empty list or object, reads only its opening bracket,
 * pushes a new container onto `open`, and returns undefined.
 */
function beginValue(reader: Position, open: OpenContainer[]): Json | undefined {
	switch (reader.text.charAt(reader.at)) {
		case "{":
			reader.at++;
			if (consume(reader, "}")) return emptyObject;
			open.push({ values: new Map(), name: "" });
			return undefined;
		case "[":
			reader.at++;
			if (consume(reader, "]")) return [];
			open.push({ values: [], name: "" });
			return undefined;
		case "t":
			return readWord(reader, "true", true);
		case "f":
			return readWord(reader, "false", false);
		case "n":
			return readWord(reader, "null", null);
		default: {
			const number = readNumber(reader);
			if (number === undefined) throw unexpectedCharacterError(reader, "looking for beginning of value");
			return number;
		}
	}
}

/**
 * Adds a value to the innermost list or object, and closes every container that ends after it. Returns the outermost
 * value once that is complete, and undefined while more values are expected.
 */
function addValue(reader: Position, open: OpenContainer[], completedValue: Json): Json | undefined {
	let value = completedValue;
	for (; open.length > 0; open.pop()) {
		const { values, name } = open[open.length - 1] as OpenContainer;
		const isList = Array.isArray(values);
		if (isList) values.push(value);
		else values.set(name, value);

		if (consume(reader, ",")) return undefined;
		if (!consume(reader, isList ? "]" : "}"))
			throw unexpectedCharacterError(reader, isList ? "after array element" : "after object key:value pair");
		value = values;
	}
	return value;
}

function readWord<Value>(reader: Position, word: string, value: Value): Value {
	for (let offset = 0; offset < word.length; offset++) {
		const character = word[offset];
		if (reader.text[reader.at + offset] !== character) {
			reader.at += offset;
			throw unexpectedCharacterError(reader, `in literal ${word} (expecting '${character}')`);
		}
	}
	reader.at += word.length;
	return value;
}
