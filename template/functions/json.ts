import { compareUtf8 } from "../../lib/json/index.ts";
import {
	bytesOfText,
	type GoValue,
	goFloat,
	goFunc,
	isInteger,
	rawOf,
	Typed,
	tooDeepError,
	toWellFormed,
	typeOf,
	uint8Type,
	ValueLimitError,
	valueDepthMax,
	walkable,
} from "../gotmpl/index.ts";
import type { FunctionFamily } from "./context.ts";
import { jsonMembers } from "./record-types.ts";
import {
	fieldValue,
	numberValue,
	sliceElements,
	sortedMapEntries,
	stringValue,
	structTypeOf,
	typeName,
} from "./values.ts";

/** A parsed document takes up to 40 times as much memory as its text. */
const jsonLengthMax = 16 * 1024 * 1024;

/** Functions that read and write JSON as Go's `encoding/json` does. */
export const jsonFunctions: FunctionFamily = {
	parseJSON: goFunc("func(string) (any, error)", (text: string) => (text === "" ? new Map() : parseJson(text))),
	toJSON: goFunc("func(any) (string, error)", (value: GoValue) => withErrorPrefix("toJSON", () => toJson(value))),
	toJSONPretty: goFunc("func(any) (string, error)", (value: GoValue) =>
		withErrorPrefix("toJSONPretty", () => toJson(value, { indent: "  " })),
	),
	toUnescapedJSON: goFunc("func(any) (string, error)", (value: GoValue) =>
		withErrorPrefix("toUnescapedJSON", () => toJson(value, { html: false })),
	),
	toUnescapedJSONPretty: goFunc("func(any) (string, error)", (value: GoValue) =>
		withErrorPrefix("toUnescapedJSONPretty", () => toJson(value, { html: false, indent: "  " })),
	),
};

function withErrorPrefix(name: string, convert: () => string): string {
	try {
		return convert();
	} catch (error) {
		throw new Error(`${name}: ${(error as Error).message}`);
	}
}

/** Parses a JSON document into template values; every number becomes a float64. Throws if the document is invalid. */
export function parseJson(text: string): GoValue {
	if (text.length > jsonLengthMax)
		throw new ValueLimitError(`the JSON is longer than ${jsonLengthMax} characters (limit "jsonLength")`);
	return jsonToGoValue(JSON.parse(text), 0);
}

function jsonToGoValue(value: unknown, level: number): GoValue {
	if (typeof value === "string") return toWellFormed(value);
	if (typeof value === "number") {
		if (Number.isFinite(value)) return goFloat(value);
		throw new Error("json: cannot unmarshal number into Go value of type float64: it is too large");
	}
	if (typeof value !== "object" || value === null) return value as boolean | null;
	if (level >= valueDepthMax) throw tooDeepError();
	if (Array.isArray(value)) {
		// `map` would return another kind of array once it is optimized, and V8 would then compile all readers again.
		for (let at = 0; at < value.length; at++) value[at] = jsonToGoValue(value[at], level + 1);
		return value;
	}

	const map = new Map<string, GoValue>();
	for (const key of Object.keys(value))
		map.set(toWellFormed(key), jsonToGoValue((value as Readonly<Record<string, unknown>>)[key], level + 1));
	return map;
}

interface JsonStyle {
	/** Escape `<`, `>` and `&` (default: true). */
	readonly html?: boolean;
	/** Indentation of each level; if absent, the result is one line. */
	readonly indent?: string;
}

/**
 * Returns a value as JSON with sorted map keys. Throws for values that JSON cannot express: functions, channels,
 * infinite numbers, and maps whose keys are not strings or integers.
 */
export function toJson(value: GoValue, style: JsonStyle = {}): string {
	return formatJson(walkable(value), style, 0);
}

function formatJson(value: GoValue, style: JsonStyle, level: number): string {
	const type = typeOf(value);
	const raw = rawOf(value);
	if (type === undefined || (type.kind === "pointer" && raw === undefined)) return "null";

	const marshalMethod = value instanceof Typed ? type.methods.get("MarshalJSON") : undefined;
	if (marshalMethod !== undefined) return String((marshalMethod.call as (raw: unknown) => unknown)(raw));

	if (type.kind === "string") return jsonString(String(raw), style.html !== false);
	if (type.kind === "float64") return formatJsonFloat(Number(raw));
	if (type.kind === "slice" && type.elem === uint8Type) return `"${Buffer.from(rawBytes(value)).toString("base64")}"`;
	if ((type.kind === "slice" || type.kind === "map") && raw === undefined) return "null";
	if (type.kind === "slice") {
		const items: string[] = [];
		for (const element of sliceElements(value) ?? []) items.push(formatJson(element, style, level + 1));
		return formatContainer("[", "]", items, style, level);
	}

	if (type.kind === "bool" || isInteger(type.kind)) return String(raw);
	return formatContainer("{", "}", formatMembers(value, style, level), style, level);
}

function rawBytes(value: GoValue): Uint8Array {
	const raw = value instanceof Typed ? value.raw : value;
	return typeof raw === "string" ? bytesOfText(raw) : Uint8Array.from((raw ?? []) as number[]);
}

function formatMembers(value: GoValue, style: JsonStyle, level: number): string[] {
	const separator = style.indent === undefined ? ":" : ": ";
	const member = (name: string, item: GoValue) =>
		`${jsonString(name, style.html !== false)}${separator}${formatJson(item, style, level + 1)}`;

	const struct = structTypeOf(value);
	if (struct !== undefined) {
		// In `jsonMembers`, a name that ends in "?" is left out if its value is empty.
		const memberNames = jsonMembers.get(struct) ?? [...struct.fields.keys()];
		return memberNames.flatMap((listedName) => {
			const name = listedName.replace("?", "");
			const omitIfEmpty = listedName !== name;
			const item = fieldValue(value, name);
			return omitIfEmpty && item === "" ? [] : [member(name, item)];
		});
	}

	const type = typeOf(value);
	const entries = sortedMapEntries(value);
	if (entries === undefined || type?.kind !== "map" || type.key.kind === "interface") {
		throw new Error(`json: unsupported type: ${typeName(value)}`);
	}

	// Go sorts integer keys as strings.
	if (type.key.kind !== "string") entries.sort((a, b) => compareUtf8(keyText(a[0]), keyText(b[0])));
	const members: string[] = [];
	for (const entry of entries) members.push(member(keyText(entry[0]), entry[1]));
	return members;
}

function keyText(key: GoValue): string {
	return stringValue(key) ?? String(numberValue(key));
}

/**
 * Joins the items of an array or object and encloses them in brackets. With indentation, each item gets its own line.
 */
function formatContainer(
	open: string,
	close: string,
	items: readonly string[],
	style: JsonStyle,
	level: number,
): string {
	if (style.indent === undefined || items.length === 0) return open + items.join(",") + close;
	const outer = `\n${style.indent.repeat(level)}`;
	return `${open}${outer}${style.indent}${items.join(`,${outer}${style.indent}`)}${outer}${close}`;
}

const jsonEscapes: Readonly<Record<string, string>> = {
	'"': '\\"',
	"\\": "\\\\",
	"\n": "\\n",
	"\r": "\\r",
	"\t": "\\t",
	"\b": "\\b",
	"\f": "\\f",
};

/** Is 1 for each ASCII character that is never escaped. For short strings, a table is faster than an expression. */
const isVerbatim = Uint8Array.from({ length: 128 }, (_, code) =>
	Number(!/[^ -~]|["\\<>&]/.test(String.fromCharCode(code))),
);

/** Quotes a string for JSON, with the same escapes as Go 1.22 and later. */
export function jsonString(text: string, html = true): string {
	let at = 0;
	while (at < text.length && isVerbatim[text.charCodeAt(at)] === 1) at++;
	if (at === text.length) return `"${text}"`;

	const escaped = text.replace(/["\\\u2028\u2029<>&]|\p{Cc}|\p{Surrogate}/gu, (character) => {
		const shortEscape = jsonEscapes[character];
		if (shortEscape !== undefined) return shortEscape;
		if (/[<>&]/.test(character) && !html) return character;
		// Go does not escape DEL and the C1 control characters.
		if (character >= "\u007f" && character <= "\u009f") return character;
		// A lone surrogate stands for a byte that is not valid UTF-8 (see gotmpl/bytes.ts). Go writes the replacement
		// character for it.
		if (/\p{Surrogate}/u.test(character)) return "\\ufffd";
		return `\\u${character.charCodeAt(0).toString(16).padStart(4, "0")}`;
	});
	return `"${escaped}"`;
}

/** Formats a float for JSON. Go writes floats like JavaScript does, except for -0. */
function formatJsonFloat(value: number): string {
	if (!Number.isFinite(value)) throw new Error(`json: unsupported value: ${value}`);
	return Object.is(value, -0) ? "-0" : String(value);
}
