import type { JsonPieces } from "../handler/reply.ts";

/** Caches the JSON of records, per encoder. An entry is freed once the state no longer holds the record. */
const textsByEncoder = new WeakMap<JsonPieces["encode"], WeakMap<object, string>>();

/**
 * Returns the compact JSON of a list element. Records are immutable, so each is encoded only once for all streams and
 * filtered responses.
 */
export function elementText(item: unknown, encode: JsonPieces["encode"]): string {
	if (typeof item !== "object" || item === null) return encode(item, false);

	let texts = textsByEncoder.get(encode);
	if (texts === undefined) {
		texts = new WeakMap();
		textsByEncoder.set(encode, texts);
	}

	let text = texts.get(item);
	if (text === undefined) {
		// Flatten the string. V8 stores a concatenated string as a tree of its parts, which is several times larger and
		// slow to copy.
		text = Buffer.from(encode(item, false)).toString();
		texts.set(item, text);
	}
	return text;
}
