import { compareUtf8 } from "../../lib/json/index.ts";
import { type GoValue, goFunc, kindOf, mapEntries, Typed, walkable } from "../gotmpl/index.ts";
import type { FunctionFamily } from "./context.ts";
import { formatPlainDecimal, withoutJsonNumber } from "./number-text.ts";
import { fieldValue, numberValue, sliceElements, stringValue, structTypeOf } from "./values.ts";

/** The function `toTOML`, which writes the same text as consul-template's TOML library. */
export const tomlFunctions: FunctionFamily = {
	toTOML: goFunc("func(any) (string, error)", (value: GoValue) => {
		const members = tableMembers(walkable(value));
		if (members === undefined && isTableList(value)) {
			throw new Error("toTOML: toml: top-level values must be Go maps or structs");
		}
		return (members === undefined ? formatInline(value) : formatTable(members, "", 0)).trim();
	}),
};

type Members = readonly (readonly [string, GoValue])[];

/**
 * Writes a table: first the plain keys, then the tables inside it. Each level is indented by two spaces, and nil values
 * are left out. `prefix` begins the names of the inner tables.
 */
function formatTable(members: Members, prefix: string, level: number): string {
	const indent = "  ".repeat(level);
	let [plainText, tablesText] = ["", ""];

	for (const [key, value] of members) {
		const isSingle = isTable(value);
		if (!isSingle && !isTableList(value)) {
			plainText += `${indent}${formatKey(key)} = ${formatInline(value)}\n`;
			continue;
		}

		// An empty line precedes tables at the top level and each table in a list.
		const name = prefix + formatKey(key);
		const header = isSingle ? `${level === 0 ? "\n" : ""}${indent}[${name}]\n` : `\n${indent}[[${name}]]\n`;
		for (const table of sliceElements(value) ?? [value])
			tablesText += header + formatTable(tableMembers(table) ?? [], `${name}.`, level + 1);
	}

	return plainText + tablesText;
}

/** Returns the non-nil members of a struct or map, which TOML writes as a table; undefined for any other value. */
function tableMembers(value: GoValue): Members | undefined {
	const struct = structTypeOf(value);
	if (struct !== undefined) return withoutNil([...struct.fields.keys()].map((name) => [name, fieldValue(value, name)]));

	if (kindOf(value) !== "map") return undefined;
	const members = mapEntries(value).map(
		(entry) => [stringValue(entry[0]) ?? String(numberValue(entry[0]) ?? entry[0]), entry[1]] as const,
	);
	return withoutNil(members.sort((a, b) => compareUtf8(a[0], b[0])));
}

function withoutNil(members: Members): Members {
	return members.filter(([, value]) => value !== undefined && value !== null);
}

function isTable(value: GoValue): boolean {
	return structTypeOf(value) !== undefined || kindOf(value) === "map";
}

function isTableList(value: GoValue): boolean {
	const elements = sliceElements(value);
	return elements !== undefined && elements.length > 0 && elements.every(isTable);
}

function formatInline(original: GoValue): string {
	const value = withoutJsonNumber(original);

	const text = stringValue(value);
	if (text !== undefined) return quote(text);
	const number = numberValue(value);
	if (number !== undefined) return kindOf(value) === "float64" ? formatTomlFloat(Number(number)) : String(number);

	const elements = sliceElements(value);
	if (elements !== undefined) return `[${elements.map(formatInline).join(", ")}]`;
	const members = tableMembers(value);
	if (members !== undefined)
		return `{${members.map(([key, item]) => `${formatKey(key)} = ${formatInline(item)}`).join(", ")}}`;

	if (value === null || value === undefined) throw new Error("toml: cannot encode a nil value");
	return String(value instanceof Typed ? value.raw : value);
}

function formatTomlFloat(value: number): string {
	if (Number.isNaN(value)) return "nan";
	if (!Number.isFinite(value)) return value > 0 ? "inf" : "-inf";
	const text = formatPlainDecimal(value);
	return text.includes(".") ? text : `${text}.0`;
}

function formatKey(key: string): string {
	return /^[A-Za-z0-9_-]+$/.test(key) ? key : quote(key);
}

const shortEscapes: Readonly<Record<string, string>> = {
	'"': '\\"',
	"\\": "\\\\",
	"\b": "\\b",
	"\t": "\\t",
	"\n": "\\n",
	"\f": "\\f",
	"\r": "\\r",
};

function quote(text: string): string {
	const escaped = text.replace(
		// biome-ignore lint/suspicious/noControlCharactersInRegex: TOML forbids exactly these
		/["\\\u0000-\u001f\u007f]/g,
		(character) => shortEscapes[character] ?? `\\u${character.charCodeAt(0).toString(16).padStart(4, "0")}`,
	);
	return `"${escaped}"`;
}
