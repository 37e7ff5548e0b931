import { DiscoError, errorMessage } from "./errors.ts";
import { type Decoded, isObject, type Json, listOf, objectOf, parseFirstJson, text, unsigned64 } from "./json/index.ts";

/** A key with its value, as `kv export` prints it. */
export interface KvEntry {
	readonly key: string;
	readonly flags: bigint;
	readonly value: Buffer;
}

/** Limits the size of an export. It may be as large as an answer of the API, from which exports are made. */
export const exportBytesMax = 256 * 1024 * 1024;

/** Names are compared without regard to case, so these fields match those of the API (`Key`, `Flags`, `Value`), too. */
const entryFields = { key: text, flags: unsigned64, value: text };
const decodeEntries = listOf(objectOf(entryFields, { ignoreUnknown: true }));

/**
 * Parses the output of `kv export` or the API: a list of keys with values in base64, or one key on each line. `name` is the data's name
 * in errors. Fails with `KV_EXPORT_INVALID`, which names the key. Callers parse everything before they write.
 */
export function parseExport(data: string, name: string): readonly KvEntry[] {
	if (data.trim() === "") throw invalid(`${name} is empty`);
	return decoded(data, name).map(({ key, flags = 0n, value = "" }, at) => {
		if (key === undefined || key === "") throw invalid(`entry ${at + 1} has no key`);
		const bytes = fromBase64(value);
		if (bytes === undefined) {
			throw invalid(
				`the value of key ${JSON.stringify(key)} is not base64; write a plain value with disco kv put, or encode it (printf %s TEXT | base64 -w0)`,
			);
		}
		return { key, flags, value: bytes };
	});
}

function decoded(data: string, name: string): readonly Decoded<typeof entryFields>[] {
	try {
		const lines = objectLines(data);
		if (lines !== undefined)
			return decodeEntries(
				lines.map((line) => parseFirstJson(line)),
				"",
			);
		const json = parseFirstJson(data);
		requireEnd(data);
		// A watch prints a single key as an object.
		const list: Json = isObject(json) && hasKey(json) ? [json] : json;
		return decodeEntries(list, "");
	} catch (error) {
		throw invalid(`${name} is not a list of keys as kv export prints it (${errorMessage(error)})`);
	}
}

/** Returns the lines if each of them is an object (`jq -c '.[]'`), otherwise undefined. */
function objectLines(data: string): readonly string[] | undefined {
	if (!data.trimStart().startsWith("{")) return undefined;
	const lines = data.split("\n").filter((line) => line.trim() !== "");
	return lines.length > 1 && lines.every((line) => /^\s*\{.*\}\s*$/.test(line)) ? lines : undefined;
}

/** Fails if more text follows the first value. `parseFirstJson` ignores it, so keys would be lost silently. */
function requireEnd(data: string): void {
	try {
		JSON.parse(data);
	} catch {
		throw new DiscoError(
			"JSON_INVALID",
			"more text follows the first value; jq -s '.' makes one list of several objects",
		);
	}
}

function hasKey(object: ReadonlyMap<string, Json>): boolean {
	return [...object.keys()].some((name) => name.toLowerCase() === "key");
}

const base64 = /^(?:[A-Za-z0-9+/]{4})*(?:[A-Za-z0-9+/]{2}==|[A-Za-z0-9+/]{3}=)?$/;

/** Returns the bytes of padded base64 in one or several lines, or undefined for other text. */
export function fromBase64(text: string): Buffer | undefined {
	const joined = /\s/.test(text) ? text.replace(/[\r\n]/g, "") : text;
	// Test the pattern on pieces, because a long text would exhaust the stack.
	for (let at = 0; at < joined.length; at += pieceLength) {
		const piece = joined.slice(at, at + pieceLength);
		const isLast = at + pieceLength >= joined.length;
		if (!base64.test(piece) || (!isLast && piece.endsWith("="))) return undefined;
	}
	return Buffer.from(joined, "base64");
}

const pieceLength = 4 * 1024;

function invalid(why: string): DiscoError {
	return new DiscoError("KV_EXPORT_INVALID", `${why}; nothing was written`);
}
