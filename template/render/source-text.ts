import { readBytesSync } from "../../lib/node/read-text.ts";
import { decodeText, stripByteOrderMark, utf16Order } from "../../lib/text/index.ts";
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
	if (utf16Order(bytes) !== undefined) return decodeText(bytes, path, { lineEnds: "keep" });
	return stripByteOrderMark(bytesToText(bytes));
}

/** Returns the text of a template byte for byte, as consul-template does (`-compat`). */
export function readExactSourceText(path: string): string {
	return bytesToText(readBytesSync(path, { maxBytes: sourceBytesMax }));
}
