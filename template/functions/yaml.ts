import { formatDuration } from "../../lib/duration.ts";
import type { YamlValue } from "../../lib/yaml/index.ts";
import { compareYamlKeys } from "../../lib/yaml/key-order.ts";
import { PlainWord, writeYaml, type YamlOutput } from "../../lib/yaml/write.ts";
import {
	anyType,
	bytesOfText,
	type GoValue,
	goFloat,
	goFunc,
	goInteger,
	goMap,
	kindOf,
	mapEntries,
	normalizeInteger,
	Typed,
	toWellFormed,
	uint64Type,
	walkable,
} from "../gotmpl/index.ts";
import type { FunctionFamily } from "./context.ts";
import { formatGoFloat, withoutJsonNumber } from "./number-text.ts";
import { fieldValue, numberValue, sliceElements, stringValue, structTypeOf } from "./values.ts";

/** The YAML parser; undefined until `loadYaml` has loaded it. */
let yaml: typeof import("../../lib/yaml/index.ts") | undefined;

/** Loads the YAML parser, which only templates that call `parseYAML` need. */
export async function loadYaml(): Promise<void> {
	yaml = await import("../../lib/yaml/index.ts");
}

/** Functions that read and write YAML like yaml.v2, the library that consul-template uses. */
export const yamlFunctions: FunctionFamily = {
	parseYAML: goFunc("func(string) (any, error)", (text: string) => (text === "" ? new Map() : parseYaml(text))),
	toYAML: goFunc("func(any) (string, error)", (value: GoValue) => writeYaml(toYamlOutput(walkable(value))).trim()),
};

/**
 * Parses YAML by the rules of yaml.v2: `yes` is true, `010` is 8, dates are strings, and maps have the type
 * `map[interface {}]interface {}`.
 */
function parseYaml(text: string): GoValue {
	if (yaml === undefined) throw new Error("the YAML parser was not loaded");
	if (toWellFormed(text) !== text) throw new Error("yaml: invalid leading UTF-8 octet");
	return yamlToGoValue(yaml.readYaml(text, { rules: "v2" }));
}

function yamlToGoValue(value: YamlValue): GoValue {
	if (typeof value === "bigint") return value < 2n ** 63n ? normalizeInteger(value) : goInteger(uint64Type, value);
	if (typeof value === "number") return goFloat(value);
	if (Array.isArray(value)) return value.map(yamlToGoValue);
	if (!(value instanceof Map)) return value as string | boolean | null;

	const map = new Map<GoValue, GoValue>();
	for (const [key, item] of value as ReadonlyMap<YamlValue, YamlValue>)
		map.set(yamlToGoValue(key), yamlToGoValue(item));
	return goMap(anyType, anyType, map);
}

function toYamlOutput(value: GoValue): YamlOutput {
	const elements = sliceElements(value);
	if (elements !== undefined) return elements.map(toYamlOutput);

	const struct = structTypeOf(value);
	if (struct !== undefined && (value as Typed).raw !== undefined) {
		// yaml.v2 writes the names of struct fields in lower case, and keeps their order.
		return new Map(
			[...struct.fields.keys()].map((name) => [name.toLowerCase(), toYamlOutput(fieldValue(value, name))]),
		);
	}

	if (kindOf(value) !== "map") return toYamlScalar(withoutJsonNumber(value));
	return new Map(
		mapEntries(value)
			.sort((a, b) => compareKeys(a[0], b[0]))
			.map(([key, item]) => [toYamlScalar(key), toYamlOutput(item)]),
	);
}

/** Compares keys: numbers and booleans (as 0 and 1) come first, then null, then strings. */
function compareKeys(a: GoValue, b: GoValue): number {
	const left = stringValue(a);
	const right = stringValue(b);
	if (left !== undefined && right !== undefined) return compareYamlKeys(left, right);
	if (left !== undefined || right !== undefined) return left === undefined ? -1 : 1;

	const [leftNumber, rightNumber] = [numericSortKey(a), numericSortKey(b)];
	if (leftNumber !== rightNumber) return leftNumber < rightNumber ? -1 : 1;
	// A boolean sorts before the number with the same value.
	return Number(kindOf(b) === "bool") - Number(kindOf(a) === "bool");
}

function numericSortKey(value: GoValue): number {
	if (value === null || value === undefined) return Number.POSITIVE_INFINITY;
	return Number(numberValue(value) ?? value);
}

function toYamlScalar(value: GoValue): YamlOutput {
	const text = stringValue(value) ?? tryFormatDuration(value);
	// A string that is not valid UTF-8 is written as binary data.
	if (text !== undefined) return toWellFormed(text) === text ? text : bytesOfText(text);

	const number = numberValue(value);
	if (number !== undefined)
		return new PlainWord(kindOf(value) === "float64" ? formatYamlFloat(Number(number)) : String(number));

	if (value === undefined || value === null) return null;
	return new PlainWord(String(value instanceof Typed ? (value.raw ?? "null") : value));
}

/** Returns a duration as yaml.v2 writes it (`10s`); undefined for other values. */
function tryFormatDuration(value: GoValue): string | undefined {
	const isDuration = value instanceof Typed && value.type.text === "time.Duration";
	return isDuration ? formatDuration(Number(value.raw ?? 0) / 1e6) : undefined;
}

function formatYamlFloat(value: number): string {
	if (Number.isNaN(value)) return ".nan";
	if (!Number.isFinite(value)) return value > 0 ? ".inf" : "-.inf";
	const exponentNotationFrom = 6;
	return formatGoFloat(value, exponentNotationFrom);
}
