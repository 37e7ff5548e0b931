import { type Steps, withoutPause } from "../lib/async/steps.ts";
import { DiscoError, errorMessage } from "../lib/errors.ts";
import {
	boolean,
	type Decoded,
	foldedName,
	isObject,
	type Json,
	type JsonLimits,
	listOf,
	objectOf,
	readJson,
	text,
	unsigned64,
} from "../lib/json/index.ts";

/** A key with its value, as `kv export` prints it. */
export interface KvEntry {
	readonly key: string;
	readonly flags: bigint;
	readonly value: Buffer;
	readonly secret?: true;
}

/** Limits the size of an export. It is as high as the limit for API responses, from which exports are made. */
export const exportBytesMax = 256 * 1024 * 1024;

/** Field names are case-insensitive, so these also match the API's `Key`, `Flags`, `Value` and `Secret`. */
const entryFields = { key: text, flags: unsigned64, value: text, secret: boolean };
const decodeEntries = listOf(objectOf(entryFields, { ignoreUnknown: true }));

/**
 * Parses the output of `kv export` or of the API: a JSON list of keys with base64 values, or one JSON object per line.
 * `name` identifies the data in errors. Fails with `KV_EXPORT_INVALID`, which names the offending key. Callers must
 * parse everything before they write, because the message says that nothing was written.
 */
export function parseExport(data: string, name: string): readonly KvEntry[] {
	return withoutPause(readExport(data, name));
}

/**
 * Works like `parseExport`, but can pause. `limits` applies to the list, or else to each line; `valuesMax` also caps
 * the number of lines.
 */
export function* readExport(data: string, name: string, limits?: JsonLimits): Steps<readonly KvEntry[]> {
	if (!/\S/.test(data)) throw invalid(`${name} is empty`);

	const entries: KvEntry[] = [];
	let workSincePause = 0;
	for (const { key, flags = 0n, value: stated, secret } of yield* readEntries(data, name, limits)) {
		if (key === undefined || key === "") throw invalid(`entry ${entries.length + 1} has no key`);
		if (secret && stated === undefined)
			throw invalid(`the value of the secret ${JSON.stringify(key)} is masked; use disco kv export -secrets=include`);

		const value = stated ?? "";
		const bytes = fromBase64(value);
		if (bytes === undefined) {
			throw invalid(
				`the value of key ${JSON.stringify(key)} is not base64; store a plain value with disco kv put, or encode it (printf %s TEXT | base64 -w0)`,
			);
		}
		entries.push({ key, flags, value: bytes, ...(secret ? { secret } : {}) });

		workSincePause += entryLength + value.length;
		if (workSincePause < stepLength) continue;
		workSincePause = 0;
		yield;
	}

	return entries;
}

/** The amount of work between two pauses, measured in base64 characters. */
const stepLength = 128 * 1024;
/** The fixed cost of each entry in the same unit, so that many short entries also cause pauses. */
const entryLength = 256;

function* readEntries(data: string, name: string, limits?: JsonLimits): Steps<readonly Decoded<typeof entryFields>[]> {
	try {
		const reader = { text: data, at: 0 };
		const first = yield* readJson(reader, limits);
		const values = [first];

		// `jq -c '.[]'` prints one object per line.
		while (isObject(first) && isAt(objectOnNextLinePattern, reader)) {
			if (values.length === limits?.valuesMax) throw new DiscoError("JSON_INVALID", `more than ${values.length} lines`);
			values.push(yield* readJson(reader, limits));
			if (values.length % 256 === 0) yield;
		}

		// Reject trailing text, because any keys in it would be silently lost.
		if (!isAt(endOfTextPattern, reader)) {
			const advice = "use jq -s '.' to combine several objects into one list";
			throw new DiscoError("JSON_INVALID", `more text follows the first value; ${advice}`);
		}

		// `disco watch` prints a single key as an object, which is treated as a list with one entry.
		const isSequenceOfEntries = values.length > 1 || (isObject(first) && hasKeyField(first));
		return decodeEntries(isSequenceOfEntries ? values : first, "");
	} catch (error) {
		throw invalid(`${name} is not a list of keys in the format of kv export (${errorMessage(error)})`);
	}
}

const objectOnNextLinePattern = /[^\S\n]*\n\s*\{/y;
const endOfTextPattern = /\s*$/y;

/** Returns whether a sticky pattern matches at the reader's position. */
function isAt(pattern: RegExp, { text: data, at }: { readonly text: string; readonly at: number }): boolean {
	pattern.lastIndex = at;
	return pattern.test(data);
}

function hasKeyField(object: ReadonlyMap<string, Json>): boolean {
	return [...object.keys()].some((name) => foldedName(name) === "key");
}

const base64Pattern = /^(?:[A-Za-z0-9+/]{4})*(?:[A-Za-z0-9+/]{2}==|[A-Za-z0-9+/]{3}=)?$/;

/** Decodes padded base64 that spans one or more lines. Returns undefined for any other text. */
export function fromBase64(text: string): Buffer | undefined {
	const joined = /\s/.test(text) ? text.replace(/[\r\n]/g, "") : text;
	// Test the pattern piece by piece, because matching it against a long string would overflow the stack.
	for (let at = 0; at < joined.length; at += pieceLength) {
		const piece = joined.slice(at, at + pieceLength);
		const isLast = at + pieceLength >= joined.length;
		if (!base64Pattern.test(piece) || (!isLast && piece.endsWith("="))) return undefined;
	}
	return Buffer.from(joined, "base64");
}

const pieceLength = 4 * 1024;

function invalid(reason: string): DiscoError {
	return new DiscoError("KV_EXPORT_INVALID", `${reason}; nothing was written`);
}
