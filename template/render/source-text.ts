import { readBytesSync } from "../../lib/node/read-text.ts";
import { decodeText, stripByteOrderMark, textEncoding } from "../../lib/text/index.ts";
import { bytesToText } from "../gotmpl/index.ts";

/** The maximum size of a source. Larger files are probably logs or data that were specified by mistake. */
const sourceBytesMax = 16 * 1024 * 1024;

/**
 * Returns the text of a template or partial. Its bytes and line endings are preserved, so that they reach the output
 * unchanged. The exceptions are that a byte-order mark is removed and UTF-16 is converted to UTF-8. Errors: Node's own,
 * `FILE_TOO_LARGE` and `TEXT_ENCODING`.
 */
export function readSourceText(path: string): string {
	const bytes = readBytesSync(path, { maxBytes: sourceBytesMax });
	// UTF-16 without a mark would hide every action and reach the output as it is, so `decodeText` must refuse it.
	const startsWithZeroByte = bytes.subarray(0, 2).includes(0);
	if (textEncoding(bytes) !== "utf-8" || startsWithZeroByte) return decodeText(bytes, path, { lineEnds: "keep" });
	return stripByteOrderMark(bytesToText(bytes));
}

/** Returns the text of a template byte for byte, as consul-template does (`-compat`). */
export function readExactSourceText(path: string): string {
	return bytesToText(readBytesSync(path, { maxBytes: sourceBytesMax }));
}
