import { RE2JS } from "re2js";
import { DiscoError, errorMessage } from "../../../lib/errors.ts";
import { decodeText } from "../../../lib/text/index.ts";
import { goFunc, type TemplateFunctions } from "../../../template/gotmpl/index.ts";

/**
 * Returns the functions of the `-tags` template, with the same names and argument order as in the original registrator.
 *
 * `httpGet` returns the result of `getDocument` for a URL. The caller must fetch the documents in advance, because
 * templates run synchronously.
 */
export function tagFunctions(getDocument: (url: string) => Uint8Array): TemplateFunctions {
	return new Map([
		["strSlice", goFunc("func(string, ...int) string", strSlice)],
		["sIndex", goFunc("func(int, []string) string", (index: number, list: readonly string[]) => list[index] ?? "")],
		[
			"mIndex",
			goFunc("func(string, map[string]string) string", (key: string, map: StringMap) => lookUpString(map, key)),
		],
		["toUpper", goFunc("func(string) string", (text: string) => text.toUpperCase())],
		["toLower", goFunc("func(string) string", (text: string) => text.toLowerCase())],
		["replace", goFunc("func(int, string, string, string) string", replace)],
		[
			"join",
			goFunc("func(string, []string) string", (separator: string, list: readonly string[]) => list.join(separator)),
		],
		["split", goFunc("func(string, string) []string", split)],
		[
			"splitIndex",
			goFunc(
				"func(int, string, string) string",
				(index: number, separator: string, text: string) => split(separator, text)[index] ?? "",
			),
		],
		[
			"matchFirstElement",
			goFunc(
				"func(string, []string) string",
				(regex: string, list: readonly string[]) => filterByRegex(regex, list)[0] ?? "",
			),
		],
		["matchAllElements", goFunc("func(string, []string) []string", filterByRegex)],
		["httpGet", goFunc("func(string) []byte", (url: string) => [...getDocument(url)])],
		["jsonParse", goFunc("func([]byte, string) string", jsonParse)],
	]);
}

type StringMap = ReadonlyMap<string, string> | Readonly<Record<string, string>>;

/** Looks up a key in a string map, which the template engine represents as either a `Map` or a plain object. */
function lookUpString(map: StringMap, key: string): string {
	if (map instanceof Map) return map.get(key) ?? "";
	return Object.hasOwn(map, key) ? ((map as Readonly<Record<string, string>>)[key] ?? "") : "";
}

/**
 * Returns the characters from `from` up to, but not including, `to` (by default the end). Positions beyond the text are
 * clamped to its end.
 */
function strSlice(text: string, from = 0, to = text.length): string {
	return text.slice(Math.max(0, from), Math.max(0, to));
}

/** Replaces the first `count` occurrences, or all of them if `count` is negative. */
function replace(count: number, from: string, to: string, text: string): string {
	if (count < 0) return text.replaceAll(from, () => to);

	let result = text;
	let offset = 0;
	for (let done = 0; done < count && from !== ""; done++) {
		const found = result.indexOf(from, offset);
		if (found < 0) break;
		result = result.slice(0, found) + to + result.slice(found + from.length);
		offset = found + to.length;
	}
	return result;
}

function split(separator: string, text: string): readonly string[] {
	return text.split(separator);
}

function filterByRegex(regex: string, list: readonly string[]): string[] {
	const pattern = RE2JS.compile(regex);
	return list.filter((element) => pattern.matcher(element).find());
}

/**
 * Returns the value at a path such as `a::b` in a JSON document. A string is returned as it is, any other value as
 * JSON, and a missing value as an empty string.
 */
function jsonParse(document: readonly number[], path: string): string {
	let value: unknown = parseDocument(document);
	for (const name of path.split("::")) {
		value = typeof value === "object" && value !== null ? (value as Record<string, unknown>)[name] : undefined;
	}

	if (value === undefined) return "";
	return typeof value === "string" ? value : JSON.stringify(value);
}

function parseDocument(document: readonly number[]): unknown {
	try {
		return JSON.parse(decodeText(Buffer.from(document), "the document"));
	} catch (error) {
		throw new DiscoError("TAGS_DOCUMENT_FAILED", `the document is not JSON: ${errorMessage(error)}`, { cause: error });
	}
}
