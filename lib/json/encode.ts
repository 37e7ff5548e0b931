/**
 * A value that can be written as JSON. A plain object is written like a Go struct: its fields keep their order, and
 * undefined ones are omitted. A Map is written like a Go map, sorted by key.
 */
export type Encodable =
	| string
	| number
	| bigint
	| boolean
	| null
	| readonly Encodable[]
	| ReadonlyMap<string, Encodable>
	| { readonly [field: string]: Encodable | undefined };

/** One level of indentation in pretty-printed responses. */
const indentText = "    ";

/**
 * Returns JSON as Go's encoding/json writes it: `<`, `>`, `&` and the two Unicode line separators are escaped, map keys
 * are in byte order, and integers (including bigint) keep all digits. `pretty` indents with four spaces; `level` is the
 * current depth.
 */
export function encodeJson(value: Encodable, pretty = false, level = 0): string {
	if (typeof value === "string") return encodeString(value);
	if (typeof value === "number") return encodeNumber(value);
	if (value === null || typeof value === "boolean" || typeof value === "bigint") return String(value);

	if (isArray(value)) {
		return joinJsonElements(
			"[",
			"]",
			value.map((item) => encodeJson(item, pretty, level + 1)),
			pretty,
			level,
		);
	}

	const innerLineBreak = pretty ? `\n${indentText.repeat(level + 1)}` : "";
	const separator = pretty ? ": " : ":";
	const names = isMap(value) ? [...value.keys()].sort(compareUtf8) : Object.keys(value);

	let text = "";
	for (const name of names) {
		const field = isMap(value) ? value.get(name) : value[name];
		if (field === undefined) continue;
		text += `${text === "" ? "{" : ","}${innerLineBreak}${encodeString(name)}${separator}${encodeJson(field, pretty, level + 1)}`;
	}

	if (text === "") return "{}";
	return pretty ? `${text}\n${indentText.repeat(level)}}` : `${text}}`;
}

/** Joins already encoded elements into a list or object, with the same layout as `encodeJson`. */
export function joinJsonElements(
	open: string,
	close: string,
	pieces: readonly string[],
	pretty: boolean,
	level: number,
): string {
	if (pieces.length === 0) return open + close;
	if (!pretty) return open + pieces.join(",") + close;
	const outerLineBreak = `\n${indentText.repeat(level)}`;
	const innerLineBreak = outerLineBreak + indentText;
	return `${open}${innerLineBreak}${pieces.join(`,${innerLineBreak}`)}${outerLineBreak}${close}`;
}

/**
 * Compares two strings by their UTF-8 bytes, as Go does. JavaScript compares UTF-16 code units, which gives a different
 * order above U+D7FF.
 */
export function compareUtf8(a: string, b: string): number {
	const length = Math.min(a.length, b.length);
	for (let at = 0; at < length; at++) {
		const left = a.charCodeAt(at);
		const right = b.charCodeAt(at);
		if (left !== right) {
			// A surrogate is half of a code point above U+FFFF, so it sorts after every code unit that is not a surrogate.
			const leftSurrogate = left >= 0xd800 && left <= 0xdfff;
			const rightSurrogate = right >= 0xd800 && right <= 0xdfff;
			if (leftSurrogate !== rightSurrogate) return leftSurrogate ? 1 : -1;
			return left - right;
		}
	}
	return a.length - b.length;
}

function isArray(value: object): value is readonly Encodable[] {
	return Array.isArray(value);
}

function isMap(value: object): value is ReadonlyMap<string, Encodable> {
	return value instanceof Map;
}

/** JSON has no NaN or infinity, so they are written as 0. */
function encodeNumber(value: number): string {
	return Number.isFinite(value) ? String(value) : "0";
}

/**
 * Matches any character that may need escaping: everything except printable ASCII, and also `"`, `&`, `<`, `>` and the
 * backslash. Nearly all strings contain none of these.
 */
const mayNeedEscapingPattern = /[^ !#-%'-;=?-[\]-~]/;
const htmlUnsafePattern = /[<>&\u2028\u2029]/;

function encodeString(value: string): string {
	if (!mayNeedEscapingPattern.test(value)) return `"${value}"`;
	const text = JSON.stringify(value);
	return htmlUnsafePattern.test(text) ? text.replace(/[<>&\u2028\u2029]/g, escapeCodeUnit) : text;
}

function escapeCodeUnit(character: string): string {
	return `\\u${character.charCodeAt(0).toString(16).padStart(4, "0")}`;
}
