import type { StringMap } from "../endpoints/index.ts";

/**
 * For metadata keys with this prefix (case-insensitive), only the value is sent. This allows TXT records in formats
 * other than `key=value`.
 */
const rawPrefix = "rfc1035-";
/** Maximum size of a character string, whose length field is one byte (RFC 1035 section 3.3). */
const textBytesMax = 255;

/**
 * Returns a node's metadata as the contents of TXT records, one for each key: `key=value` with RFC 1464 quoting, split
 * into strings of 255 bytes.
 */
export function nodeMetaTexts(meta: StringMap): readonly (readonly Uint8Array[])[] {
	return Object.entries(meta).map(([key, value]) =>
		splitIntoChunks(
			Buffer.from(key.toLowerCase().startsWith(rawPrefix) ? value : `${quoteKey(key)}=${quoteValue(value)}`),
		),
	);
}

/**
 * Escapes a key with backticks (RFC 1464 section 3). This affects `=`, the backtick itself, and leading and trailing
 * whitespace.
 */
function quoteKey(key: string): string {
	const quoted = key.replaceAll("`", "``").replaceAll("=", "`=");
	return quoted.replace(/^[ \t]+|[ \t]+$/g, (blanks) => blanks.replace(/[ \t]/g, "`$&"));
}

function quoteValue(value: string): string {
	return value.replaceAll("`", "``");
}

function splitIntoChunks(text: Uint8Array): readonly Uint8Array[] {
	const count = Math.max(1, Math.ceil(text.length / textBytesMax));
	const chunks: Uint8Array[] = [];
	// The chunks are copies, so that a cached record does not hold on to Node's buffer pool.
	for (let at = 0; at < count; at++)
		chunks.push(new Uint8Array(text.subarray(at * textBytesMax, (at + 1) * textBytesMax)));
	return chunks;
}
