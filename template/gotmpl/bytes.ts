/**
 * Go strings are bytes, while JavaScript strings are UTF-16. A byte that is not part of valid UTF-8 (`slice "é" 0 1`,
 * `"\xff"`) is stored as an "escaped byte": the lone surrogate U+DC00 + byte. That way, lengths, indexes and rejoined
 * halves of a character are the same as in Go.
 */

const encoder = new TextEncoder();
const decoder = new TextDecoder("utf-8", { fatal: true, ignoreBOM: true });
/** For input shorter than this, our own loops are faster than calling the platform's encoder and decoder. */
const nativeEncodeLengthMin = 64;
const nativeDecodeLengthMin = 256;

/** Returns the length of a string in UTF-8 bytes. */
export function byteLength(text: string): number {
	// Starts with one byte per UTF-16 code unit, and adds the extra bytes of each non-ASCII character.
	let bytes = text.length;
	for (let i = 0; i < text.length; i++) {
		const unit = text.charCodeAt(i);
		if (unit < 0x80) continue;

		if (unit < 0x800) bytes += 1;
		else if (isHighSurrogate(unit) && isLowSurrogate(text.charCodeAt(i + 1))) {
			bytes += 2;
			i++;
		} else if (!isEscapedByte(unit)) bytes += 2;
	}

	return bytes;
}

/** Encodes a string as it is written to a file: as UTF-8, with each escaped byte restored to its original value. */
export function bytesOfText(text: string): Uint8Array {
	// Most strings have no escaped bytes, so the platform's faster encoder can be used.
	if (text.length >= nativeEncodeLengthMin && isWellFormed(text)) return encoder.encode(text);

	const bytes = new Uint8Array(byteLength(text));
	let at = 0;
	for (let i = 0; i < text.length; i++) {
		const unit = text.charCodeAt(i);
		if (unit < 0x80) bytes[at++] = unit;
		else if (isEscapedByte(unit)) bytes[at++] = unit - 0xdc00;
		else {
			const code = text.codePointAt(i) ?? 0;
			if (code > 0xffff) i++;
			at = putRune(bytes, at, code);
		}
	}

	return bytes;
}

/** Writes a code point (a "rune" in Go) above U+007F as UTF-8, and returns the position after it. */
function putRune(bytes: Uint8Array, start: number, code: number): number {
	let at = start;
	if (code < 0x800) bytes[at++] = 0xc0 | (code >> 6);
	else {
		if (code < 0x10000) bytes[at++] = 0xe0 | (code >> 12);
		else {
			bytes[at++] = 0xf0 | (code >> 18);
			bytes[at++] = 0x80 | ((code >> 12) & 0x3f);
		}
		bytes[at++] = 0x80 | ((code >> 6) & 0x3f);
	}

	bytes[at++] = 0x80 | (code & 0x3f);
	return at;
}

/** Decodes UTF-8. Each byte that is not valid UTF-8 becomes an escaped byte. */
export function bytesToText(bytes: Uint8Array): string {
	// Short input skips the platform's decoder, which throws for invalid UTF-8. That exception costs as much as decoding
	// a thousand bytes with our own loop.
	if (bytes.length < nativeDecodeLengthMin) return decodeWithEscapes(bytes);
	try {
		return decoder.decode(bytes);
	} catch {
		return decodeWithEscapes(bytes);
	}
}

function decodeWithEscapes(bytes: Uint8Array): string {
	// Buffer keeps lone surrogates, unlike TextDecoder.
	const units = Buffer.allocUnsafe(2 * bytes.length);
	let end = 0;
	const put = (unit: number) => {
		units[end++] = unit;
		units[end++] = unit >> 8;
	};

	for (let at = 0; at < bytes.length; ) {
		const code = runeAt(bytes, at);
		// A code point above U+FFFF becomes a surrogate pair.
		if (code > 0xffff) put(0xd7c0 + (code >> 10));
		put(code > 0xffff ? 0xdc00 + (code & 0x3ff) : code);
		at += encodedSize(code);
	}

	return units.toString("utf16le", 0, end);
}

/** Returns the number of bytes that a code point, or an escaped byte, takes up. */
function encodedSize(code: number): number {
	if (code < 0x80 || isEscapedByte(code)) return 1;
	if (code < 0x800) return 2;
	return code <= 0xffff ? 3 : 4;
}

/**
 * Decodes the character that starts at `at`, and returns its code point. If the bytes there are not valid UTF-8
 * (Unicode 15, table 3-7), returns the first one as an escaped byte.
 */
function runeAt(bytes: Uint8Array, at: number): number {
	const first = bytes[at] ?? 0;
	if (first < 0x80) return first;

	const size = sequenceSize(first);
	// The longer the sequence, the fewer bits of the code point are in its first byte.
	let code = size === 2 ? first & 0x1f : size === 3 ? first & 0x0f : first & 0x07;
	for (let i = 1; i < size; i++) {
		const next = bytes[at + i] ?? 0;
		if ((next & 0xc0) !== 0x80) return 0xdc00 + first;
		code = (code << 6) | (next & 0x3f);
	}

	// A sequence is invalid if a shorter one could encode the same code point.
	const codeMin = size === 3 ? 0x800 : size === 4 ? 0x10000 : 0x80;
	const isSurrogate = code >= 0xd800 && code <= 0xdfff;
	const isValid = size > 0 && code >= codeMin && code <= 0x10ffff && !isSurrogate;
	return isValid ? code : 0xdc00 + first;
}

/** Returns the length of the multi-byte UTF-8 sequence that starts with this byte; 0 if no valid sequence does. */
function sequenceSize(first: number): number {
	if (first >= 0xc2 && first < 0xe0) return 2;
	if (first >= 0xe0 && first < 0xf0) return 3;
	return first >= 0xf0 && first < 0xf5 ? 4 : 0;
}

/** Returns the bytes from `from` up to, but not including, `to`. */
export function sliceBytes(text: string, from: number, to: number): string {
	if (isAscii(text)) return text.slice(from, to);
	return bytesToText(bytesOfText(text).subarray(from, to));
}

/** Returns the byte at `index`, which must be within bounds. */
export function byteAt(text: string, index: number): number {
	if (isAscii(text)) return text.charCodeAt(index);
	return bytesOfText(text)[index] ?? 0;
}

/** Joins strings. The halves of a character that was split become one character again. */
export function joinTexts(texts: readonly string[]): string {
	const joined = texts.join("");
	return !isWellFormed(joined) && hasEscapedBytes(joined) ? bytesToText(bytesOfText(joined)) : joined;
}

/**
 * Returns whether the string has no lone surrogate, and therefore no escaped byte. Node 20 has this method, but
 * TypeScript's library does not declare it yet.
 */
function isWellFormed(text: string): boolean {
	return (text as string & { isWellFormed(): boolean }).isWellFormed();
}

/** Replaces each byte that is not valid UTF-8 with U+FFFD, as Go's encoding/json does. */
export function toWellFormed(text: string): string {
	return isWellFormed(text) ? text : text.replace(/\p{Surrogate}/gu, "\ufffd");
}

function isAscii(text: string): boolean {
	return byteLength(text) === text.length && !hasEscapedBytes(text);
}

function hasEscapedBytes(text: string): boolean {
	// The first test is cheap and rules out most strings. The second rules out valid surrogate pairs.
	return /[\udc80-\udcff]/.test(text) && /\p{Surrogate}/u.test(text);
}

function isHighSurrogate(unit: number): boolean {
	return unit >= 0xd800 && unit < 0xdc00;
}

function isLowSurrogate(unit: number): boolean {
	return unit >= 0xdc00 && unit < 0xe000;
}

/** Returns whether an unpaired UTF-16 code unit is an escaped byte. */
export function isEscapedByte(unit: number): boolean {
	return unit >= 0xdc80 && unit <= 0xdcff;
}

/**
 * Compares two strings byte by byte, which for UTF-8 is code point order. Returns a negative number, 0 or a positive
 * number.
 */
export function compareTexts(left: string, right: string): number {
	if (left === right) return 0;

	const common = Math.min(left.length, right.length);
	for (let i = 0; i < common; i++) {
		const a = left.charCodeAt(i);
		const b = right.charCodeAt(i);
		if (a === b) continue;
		// UTF-16 order equals byte order only below the surrogates.
		if (a < 0xd800 && b < 0xd800) return a - b;
		return compareBytes(bytesOfText(left), bytesOfText(right));
	}

	return left.length - right.length;
}

/** Sorts strings in place by their bytes. The default order is faster, and is the same below the surrogates. */
export function sortTexts(texts: string[]): string[] {
	return texts.some((text) => /[\ud800-\uffff]/.test(text)) ? texts.sort(compareTexts) : texts.sort();
}

function compareBytes(left: Uint8Array, right: Uint8Array): number {
	const common = Math.min(left.length, right.length);
	for (let i = 0; i < common; i++) {
		const difference = (left[i] ?? 0) - (right[i] ?? 0);
		if (difference !== 0) return difference;
	}
	return left.length - right.length;
}
