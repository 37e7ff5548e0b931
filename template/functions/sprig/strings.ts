import { createHash } from "node:crypto";
import { trimEndMatching } from "../../../lib/text/index.ts";
import { bytesOfText, bytesToText, type GoValue, goFunc } from "../../gotmpl/index.ts";
import type { FunctionFamily } from "../context.ts";
import { base64, decodeBase64, hashHex } from "../encoding.ts";
import { jsonString } from "../json.ts";
import { mapRunes, splitText, titleCase, trimSet, trimSpace } from "../text.ts";
import { textList, textValue } from "./convert.ts";
import { camelCase, splitWords, swapCase } from "./letter-case.ts";
import { wrapText } from "./wrap.ts";

const unarySignature = "func(string) string";
const binarySignature = "func(string, string) string";

/** The second argument of `jsonString`: `quote` leaves `<`, `>` and `&` as they are. */
const withoutHtmlEscapes = false;

/** Sprig's functions for strings. They reproduce its edge cases, and count in bytes where it does. */
export const stringFunctions: FunctionFamily = {
	hello: goFunc("func() string", () => "Hello!"),
	upper: goFunc(unarySignature, (text: string) => mapRunes(text, (rune) => rune.toUpperCase())),
	lower: goFunc(unarySignature, (text: string) => mapRunes(text, (rune) => rune.toLowerCase())),
	title: goFunc(unarySignature, titleCase),
	untitle: goFunc(unarySignature, (text: string) =>
		text.replace(/(^|\s)(\S)/g, (_, gap, letter) => gap + letter.toLowerCase()),
	),
	swapcase: goFunc(unarySignature, swapCase),
	camelcase: goFunc(unarySignature, camelCase),
	snakecase: goFunc(unarySignature, (text: string) => splitWords(text).join("_")),
	kebabcase: goFunc(unarySignature, (text: string) => splitWords(text).join("-")),
	initials: goFunc(unarySignature, (text: string) => (text.match(/(?<=^|\s)\S/gu) ?? []).join("")),

	nospace: goFunc(unarySignature, (text: string) => text.replace(/\s+/g, "")),
	trim: goFunc(unarySignature, trimSpace),
	trimAll: goFunc(binarySignature, (cutset: string, text: string) => trimSet(text, cutset)),
	trimall: goFunc(binarySignature, (cutset: string, text: string) => trimSet(text, cutset)),
	trimPrefix: goFunc(binarySignature, (prefix: string, text: string) =>
		text.startsWith(prefix) ? text.slice(prefix.length) : text,
	),
	trimSuffix: goFunc(binarySignature, (suffix: string, text: string) =>
		suffix !== "" && text.endsWith(suffix) ? text.slice(0, -suffix.length) : text,
	),

	contains: goFunc("func(string, string) bool", (part: string, text: string) => text.includes(part)),
	hasPrefix: goFunc("func(string, string) bool", (prefix: string, text: string) => text.startsWith(prefix)),
	hasSuffix: goFunc("func(string, string) bool", (suffix: string, text: string) => text.endsWith(suffix)),
	repeat: goFunc("func(int, string) string", (count: number, text: string) => text.repeat(checkRepeatCount(count))),
	replace: goFunc("func(string, string, string) string", (from: string, to: string, text: string) =>
		from === "" ? to + [...text].map((rune) => rune + to).join("") : text.replaceAll(from, () => to),
	),

	substr: goFunc("func(int, int, string) string", (start: number, end: number, text: string) =>
		substring(text, start, end),
	),
	trunc: goFunc("func(int, string) string", (count: number, text: string) => {
		const bytes = bytesOfText(text);
		if (count < 0) return bytes.length + count > 0 ? bytesToText(bytes.subarray(bytes.length + count)) : text;
		return bytes.length > count ? bytesToText(bytes.subarray(0, count)) : text;
	}),
	// The text is returned unchanged if the width leaves no room for a character next to the "...". That takes a width of
	// 4 if one end is cut off, and 7 if both are.
	abbrev: goFunc("func(int, string) string", (width: number, text: string) =>
		width < 4 ? text : abbreviate(text, 0, width),
	),
	abbrevboth: goFunc("func(int, int, string) string", (left: number, right: number, text: string) =>
		right < 4 || (left > 0 && right < 7) ? text : abbreviate(text, left, right),
	),

	wrap: goFunc("func(int, string) string", (width: number, text: string) => {
		const cutWords = false;
		return wrapText(text, width, "\n", cutWords);
	}),
	wrapWith: goFunc("func(int, string, string) string", (width: number, newline: string, text: string) => {
		const cutWords = true;
		return wrapText(text, width, newline === "" ? "\n" : newline, cutWords);
	}),
	indent: goFunc("func(int, string) string", (spaces: number, text: string) => indentLines(spaces, text)),
	nindent: goFunc("func(int, string) string", (spaces: number, text: string) => `\n${indentLines(spaces, text)}`),
	plural: goFunc("func(string, string, int) string", (one: string, many: string, count: number) =>
		count === 1 ? one : many,
	),

	quote: goFunc("func(...any) string", (...values: GoValue[]) =>
		withoutNils(values)
			.map((value) => jsonString(textValue(value), withoutHtmlEscapes))
			.join(" "),
	),
	squote: goFunc("func(...any) string", (...values: GoValue[]) =>
		withoutNils(values)
			.map((value) => `'${textValue(value)}'`)
			.join(" "),
	),
	cat: goFunc("func(...any) string", (...values: GoValue[]) => withoutNils(values).map(textValue).join(" ")),
	toString: goFunc("func(any) string", textValue),
	toStrings: goFunc("func(any) []string", textList),

	join: goFunc("func(string, any) string", (separator: string, list: GoValue) => textList(list).join(separator)),
	sortAlpha: goFunc("func(any) []string", (list: GoValue) => textList(list).sort()),
	splitList: goFunc("func(string, string) []string", (separator: string, text: string) => splitText(text, separator)),
	split: goFunc("func(string, string) map[string]string", (separator: string, text: string) =>
		toNumberedMap(splitText(text, separator)),
	),
	splitn: goFunc("func(string, int, string) map[string]string", (separator: string, count: number, text: string) => {
		const parts = splitText(text, separator);
		if (count < 0) return toNumberedMap(parts);

		// There are at most `count` parts, and the last one holds the rest of the text.
		const leading = parts.slice(0, Math.max(0, count - 1));
		const rest = count > 0 && parts.length >= count ? [parts.slice(count - 1).join(separator)] : [];
		return toNumberedMap([...leading, ...rest]);
	}),

	b64enc: goFunc(unarySignature, base64),
	b64dec: goFunc(unarySignature, (text: string) => resultOrErrorMessage(() => decodeBase64(text))),
	b32enc: goFunc(unarySignature, toBase32),
	b32dec: goFunc(unarySignature, (text: string) => resultOrErrorMessage(() => fromBase32(text))),

	sha1sum: goFunc(unarySignature, (text: string) => hashHex("sha1", text)),
	sha256sum: goFunc(unarySignature, (text: string) => hashHex("sha256", text)),
	sha512sum: goFunc(unarySignature, (text: string) => createHash("sha512").update(bytesOfText(text)).digest("hex")),
	adler32sum: goFunc(unarySignature, adler32),
};

function withoutNils(values: readonly GoValue[]): readonly GoValue[] {
	return values.filter((value) => value !== null && value !== undefined);
}

/**
 * Returns a range of bytes, as sprig's `substr` does. A negative `start` means the beginning. Otherwise, an `end` that
 * is out of range means the end of the text.
 */
function substring(text: string, start: number, end: number): string {
	const bytes = bytesOfText(text);
	const clampedEnd = end < 0 || end > bytes.length ? bytes.length : end;
	const [from, to] = start < 0 ? [0, end] : [start, clampedEnd];

	if (to > bytes.length) throw outOfRange(`:${to}] with length ${bytes.length}`);
	if (from > to) throw outOfRange(start < 0 ? `:${to}]` : `${from}:${to}]`);
	return bytesToText(bytes.subarray(from, to));
}

function outOfRange(bounds: string): Error {
	return new Error(`runtime error: slice bounds out of range [${bounds}`);
}

function checkRepeatCount(count: number): number {
	if (count < 0) throw new Error("strings: negative Repeat count");
	return count;
}

/**
 * Implements `AbbreviateFull` from goutils, a library that sprig uses: shortens the text to `width` characters that
 * include the one at `offset`, with `...` at each end that was cut off.
 */
function abbreviate(text: string, offset: number, width: number): string {
	if (text.length <= width) return text;

	const from = Math.min(offset, text.length, text.length - (width - 3));
	if (offset === 0 || from <= 4) return `${text.slice(0, width - 3)}...`;
	if (from + width - 3 < text.length) return `...${abbreviate(text.slice(from), 0, width - 3)}`;
	return `...${text.slice(text.length - (width - 3))}`;
}

function indentLines(spaces: number, text: string): string {
	const padding = " ".repeat(checkRepeatCount(spaces));
	return padding + text.replaceAll("\n", `\n${padding}`);
}

/** Returns the parts as a map with the keys `_0`, `_1` and so on. */
function toNumberedMap(parts: readonly string[]): Map<string, string> {
	return new Map(parts.map((part, at) => [`_${at}`, part]));
}

/** Returns the result of `run`. If it throws, returns the error message instead, as sprig does. */
function resultOrErrorMessage(run: () => string): string {
	try {
		return run();
	} catch (error) {
		return (error as Error).message;
	}
}

const base32Alphabet = "ABCDEFGHIJKLMNOPQRSTUVWXYZ234567";

function toBase32(text: string): string {
	const bits = [...bytesOfText(text)].map((byte) => byte.toString(2).padStart(8, "0")).join("");
	const characters = (bits.match(/.{1,5}/g) ?? []).map(
		(fiveBits) => base32Alphabet[Number.parseInt(fiveBits.padEnd(5, "0"), 2)],
	);
	return characters.join("").padEnd(Math.ceil(characters.length / 8) * 8, "=");
}

function fromBase32(text: string): string {
	const encoded = text.replace(/[\r\n]/g, "");
	const digits = trimEndMatching(encoded, /=/);
	if (encoded.length % 8 !== 0)
		throw new Error(`illegal base32 data at input byte ${encoded.length - (encoded.length % 8)}`);

	const bits = [...digits].map((digit, at) => {
		const value = base32Alphabet.indexOf(digit);
		if (value < 0) throw new Error(`illegal base32 data at input byte ${at}`);
		return value.toString(2).padStart(5, "0");
	});

	const bytes = bits.join("").match(/.{8}/g) ?? [];
	return bytesToText(Uint8Array.from(bytes, (byte) => Number.parseInt(byte, 2)));
}

/** Returns the Adler-32 checksum (RFC 1950) in decimal. */
function adler32(text: string): string {
	let a = 1;
	let b = 0;
	for (const byte of bytesOfText(text)) {
		a = (a + byte) % 65521;
		b = (b + a) % 65521;
	}
	return String(b * 65536 + a);
}
