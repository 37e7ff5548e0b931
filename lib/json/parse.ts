import { DiscoError } from "../errors.ts";
import { type Position, readNumber } from "./number.ts";

/** A parsed JSON value. Integers beyond 2^53 with up to 1,000 digits are bigint. If a name is repeated, its last value is used. */
export type Json = string | number | bigint | boolean | null | readonly Json[] | ReadonlyMap<string, Json>;

/** Maximum nesting. Deeper values are refused, because they could overflow the stack. */
const depthMax = 200;

/**
 * Returns the first JSON value of `text` and ignores what follows it, as Go's `json.Decoder` does. Fails with `JSON_INVALID`. The
 * message is `EOF` if there is only whitespace, `unexpected EOF` if the value is incomplete, and otherwise names the unexpected
 * character and its position. It also fails if the value consists of more than `valuesMax` values.
 */
export function parseFirstJson(
	text: string,
	{ valuesMax }: { readonly valuesMax: number } = { valuesMax: Number.POSITIVE_INFINITY },
): Json {
	const state: Reader = { text, at: 0, values: 0, valuesMax };
	skipSpace(state);
	if (state.at >= text.length) throw new DiscoError("JSON_INVALID", "EOF");
	return readValue(state, 0);
}

/** Returns the first mistake in a JSON text, which must be a single value, with its position in UTF-16 units. */
export function jsonMistake(text: string): { readonly offset: number; readonly reason: string } | undefined {
	const reader: Reader = { text, at: 0, values: 0, valuesMax: Number.POSITIVE_INFINITY };
	try {
		readValue(reader, 0);
		skipSpace(reader);
		if (reader.at === text.length) return undefined;
		return { offset: reader.at, reason: "more text follows the value" };
	} catch (error) {
		if (!(error instanceof DiscoError)) throw error;
		const isCut = error.message === cutOff().message;
		return { offset: reader.at, reason: isCut ? "the text ends before the value is complete" : error.message };
	}
}

interface Reader extends Position {
	/** The number of values that were read. */
	values: number;
	readonly valuesMax: number;
}

function readValue(reader: Reader, depth: number): Json {
	if (depth > depthMax) throw new DiscoError("JSON_INVALID", `nested deeper than ${depthMax} levels`);
	if (++reader.values > reader.valuesMax) throw new DiscoError("JSON_INVALID", `more than ${reader.valuesMax} values`);
	skipSpace(reader);
	const character = reader.text[reader.at];
	switch (character) {
		case undefined:
			throw cutOff();
		case "{":
			return readObject(reader, depth);
		case "[":
			return readArray(reader, depth);
		case '"':
			return readString(reader);
		case "t":
			return readWord(reader, "true", true);
		case "f":
			return readWord(reader, "false", false);
		case "n":
			return readWord(reader, "null", null);
		default: {
			const number = readNumber(reader);
			if (number === undefined) throw unexpected(reader, "looking for beginning of value");
			return number;
		}
	}
}

/** All empty objects are this one, because a map takes 200 bytes for two characters. */
const emptyObject: ReadonlyMap<string, Json> = new Map();

function readObject(reader: Reader, depth: number): ReadonlyMap<string, Json> {
	reader.at++;
	skipSpace(reader);
	if (reader.text[reader.at] === "}") {
		reader.at++;
		return emptyObject;
	}
	const members = new Map<string, Json>();
	for (;;) {
		skipSpace(reader);
		if (reader.text[reader.at] !== '"') throw unexpected(reader, "looking for beginning of object key string");
		const name = readString(reader);
		skipSpace(reader);
		if (reader.text[reader.at] !== ":") throw unexpected(reader, "after object key");
		reader.at++;
		members.set(name, readValue(reader, depth + 1));
		skipSpace(reader);
		const next = reader.text[reader.at];
		if (next === "}") break;
		if (next !== ",") throw unexpected(reader, "after object key:value pair");
		reader.at++;
	}
	reader.at++;
	return members;
}

function readArray(reader: Reader, depth: number): readonly Json[] {
	const items: Json[] = [];
	reader.at++;
	skipSpace(reader);
	if (reader.text[reader.at] === "]") {
		reader.at++;
		return items;
	}
	for (;;) {
		items.push(readValue(reader, depth + 1));
		skipSpace(reader);
		const next = reader.text[reader.at];
		if (next === "]") break;
		if (next !== ",") throw unexpected(reader, "after array element");
		reader.at++;
	}
	reader.at++;
	return items;
}

/** V8 copies slices up to this length. */
const copiedLengthMax = 12;

function readString(reader: Reader): string {
	const start = reader.at;
	let end = start + 1;
	let hasEscape = false;
	for (; ; end++) {
		const code = reader.text.charCodeAt(end);
		if (Number.isNaN(code)) throw cutOff();
		if (code === 0x22) break;
		if (code === 0x5c) {
			end++;
			hasEscape = true;
		} else if (code < 0x20) {
			reader.at = end;
			throw unexpected(reader, "in string literal");
		}
	}
	reader.at = end + 1;
	// Longer slices would keep the whole text in memory.
	if (!hasEscape && end - start <= copiedLengthMax) return reader.text.slice(start + 1, end);
	const literal = reader.text.slice(start, end + 1);
	try {
		const parsed: unknown = JSON.parse(literal);
		return String(parsed);
	} catch {
		throw new DiscoError("JSON_INVALID", `invalid escape in string literal ${literal}`);
	}
}

function readWord<Value>(reader: Reader, word: string, value: Value): Value {
	for (let offset = 0; offset < word.length; offset++) {
		const character = word[offset];
		if (reader.text[reader.at + offset] !== character) {
			reader.at += offset;
			throw unexpected(reader, `in literal ${word} (expecting '${character}')`);
		}
	}
	reader.at += word.length;
	return value;
}

function skipSpace(reader: Reader): void {
	for (;;) {
		const code = reader.text.charCodeAt(reader.at);
		if (code !== 0x20 && code !== 0x0a && code !== 0x0d && code !== 0x09) return;
		reader.at++;
	}
}

function cutOff(): DiscoError {
	return new DiscoError("JSON_INVALID", "unexpected EOF");
}

function unexpected(reader: Reader, where: string): DiscoError {
	const character = reader.text[reader.at];
	if (character === undefined) return cutOff();
	return new DiscoError("JSON_INVALID", `invalid character ${JSON.stringify(character)} ${where}`);
}
