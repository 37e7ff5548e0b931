import type { JsonPieces } from "../handler/reply.ts";

/** The JSON of records by their encoder. It is freed when the state no longer has the record. */
const encoded = new WeakMap<JsonPieces["encode"], WeakMap<object, string>>();

/** Returns the compact JSON of an element of a list. A record never changes, so it is encoded once for all streams and filtered answers. */
export function elementText(item: unknown, encode: JsonPieces["encode"]): string {
	if (typeof item !== "object" || item === null) return encode(item, false);
	let texts = encoded.get(encode);
	if (texts === undefined) {
		texts = new WeakMap();
		encoded.set(encode, texts);
	}
	let text = texts.get(item);
	if (text === undefined) {
		// V8 keeps a concatenated string as a tree of its parts, which is several times as large and slow to copy.
		text = Buffer.from(encode(item, false)).toString();
		texts.set(item, text);
	}
	return text;
}
