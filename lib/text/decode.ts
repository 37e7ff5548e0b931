import { DiscoError } from "../errors.ts";

/** Options of `decodeText`. */
export interface DecodeOptions {
	/** `lf` (default) converts Windows and classic Mac line endings to `\n`; `keep` leaves them unchanged. */
	readonly lineEnds?: "lf" | "keep";
}

const utf8 = new TextDecoder("utf-8", { fatal: true, ignoreBOM: true });

/**
 * Decodes a user-written file in UTF-8 or UTF-16, and strips its byte-order mark. For any other content, it throws a
 * `TEXT_ENCODING` error that says what to do. `name` is the file name to use in the error.
 */
export function decodeText(bytes: Uint8Array, name: string, options: DecodeOptions = {}): string {
	const text = stripByteOrderMark(decodeCharacters(bytes, name));
	rejectZeroBytes(text, name);

	if (options.lineEnds === "keep" || !text.includes("\r")) return text;
	// A lone carriage return counts as a line ending only if the text has no other line endings.
	return text.replaceAll(text.includes("\n") ? "\r\n" : "\r", "\n");
}

/** Returns a text without its byte-order mark. */
export function stripByteOrderMark(text: string): string {
	return text.charCodeAt(0) === 0xfeff ? text.slice(1) : text;
}

function decodeCharacters(bytes: Uint8Array, name: string): string {
	const order = utf16Order(bytes);
	if (order !== undefined) return fromUtf16(bytes, order, name);
	try {
		return utf8.decode(bytes);
	} catch {
		throw notUtf8Error(bytes, name);
	}
}

type ByteOrder = "little" | "big";

/** Returns the byte order of UTF-16 text, or undefined if the bytes are not UTF-16. */
export function utf16Order(bytes: Uint8Array): ByteOrder | undefined {
	if (bytes[0] === 0xff && bytes[1] === 0xfe) return "little";
	if (bytes[0] === 0xfe && bytes[1] === 0xff) return "big";
	if (bytes.length % 2 === 1 || bytes.indexOf(0) === -1) return undefined;
	return guessByteOrder(bytes);
}

/**
 * Guesses the byte order of UTF-16 text without a byte-order mark, or returns undefined if the bytes do not look like
 * UTF-16. Most characters in a configuration file are ASCII, whose high byte is zero. So more than half of the byte
 * pairs must have a zero on one side, and none may have a zero on the other side.
 */
function guessByteOrder(bytes: Uint8Array): ByteOrder | undefined {
	const zeroOffset = bytes.indexOf(0) % 2;
	let zeros = 0;
	for (let at = 0; at < bytes.length; at += 2) {
		if (bytes[at + 1 - zeroOffset] === 0) return undefined;
		if (bytes[at + zeroOffset] === 0) zeros++;
	}

	if (zeros <= bytes.length / 4) return undefined;
	return zeroOffset === 1 ? "little" : "big";
}

function fromUtf16(bytes: Uint8Array, order: ByteOrder, name: string): string {
	const encoding = order === "little" ? "utf-16le" : "utf-16be";
	// The little-endian byte-order mark of UTF-32 is that of UTF-16, followed by two zero bytes.
	const isUtf32 = order === "little" && bytes.length >= 4 && bytes[2] === 0 && bytes[3] === 0;
	try {
		if (!isUtf32) return new TextDecoder(encoding, { fatal: true, ignoreBOM: true }).decode(bytes);
	} catch {
		// The error is thrown below.
	}

	const found = isUtf32 ? "the file is in UTF-32" : "the file looks like UTF-16 but is damaged";
	throw new DiscoError("TEXT_ENCODING", `${name}: not UTF-8 text (${found}); save it as UTF-8`);
}

function notUtf8Error(bytes: Uint8Array, name: string): DiscoError {
	const at = findFirstInvalidByte(bytes);
	const line = 1 + countByte(bytes.subarray(0, at), 0x0a);
	const byte = (bytes[at] ?? 0).toString(16).padStart(2, "0");
	return new DiscoError("TEXT_ENCODING", `${name}, line ${line}: not UTF-8 text (byte 0x${byte}); save it as UTF-8`);
}

/**
 * Returns the position of the first byte that is not valid UTF-8. It uses a binary search for the longest prefix that a
 * streaming decoder accepts.
 */
function findFirstInvalidByte(bytes: Uint8Array): number {
	let [valid, invalid] = [0, bytes.length];
	while (valid < invalid) {
		const middle = (valid + invalid + 1) >> 1;
		if (isValidUtf8Prefix(bytes.subarray(0, middle))) valid = middle;
		else invalid = middle - 1;
	}
	return findIncompleteCharacter(bytes, valid);
}

/** Returns the start of the character that is cut off at `end`, or `end` itself if the last character is complete. */
function findIncompleteCharacter(bytes: Uint8Array, end: number): number {
	let start = end - 1;
	// Go back over continuation bytes (`10xxxxxx`) to the character's first byte, which determines its length.
	while (start > end - 4 && (bytes[start] ?? 0) >> 6 === 0b10) start--;
	const first = bytes[start] ?? 0;
	const length = first >= 0xf0 ? 4 : first >= 0xe0 ? 3 : first >= 0xc0 ? 2 : 1;
	return end - start < length ? start : end;
}

function isValidUtf8Prefix(bytes: Uint8Array): boolean {
	try {
		new TextDecoder("utf-8", { fatal: true }).decode(bytes, { stream: true });
		return true;
	} catch {
		return false;
	}
}

function rejectZeroBytes(text: string, name: string): void {
	const at = text.indexOf("\0");
	if (at === -1) return;

	if (/^\0*$/.test(text)) {
		const cause = "the file contains only zero bytes, which can happen after a power failure";
		throw new DiscoError("TEXT_ENCODING", `${name}: ${cause}; restore or delete it`);
	}

	const line = text.slice(0, at).split("\n").length;
	throw new DiscoError("TEXT_ENCODING", `${name}, line ${line}: zero byte; the file is damaged or not a text file`);
}

function countByte(bytes: Uint8Array, target: number): number {
	let found = 0;
	for (const byte of bytes) if (byte === target) found++;
	return found;
}
