/** Reads the data of a conformance case: JSON, with `{"$go": KIND, "v": VALUE}` for values of other types. */
import {
	anyType,
	type GoType,
	type GoValue,
	goFloat,
	goMap,
	goPointer,
	goSlice,
	goStruct,
	goType,
	goValue,
	normalizeInteger,
	rawOf,
	type StructType,
	structType,
	typeOf,
} from "./index.ts";

type GoSpec = { readonly $go: string; readonly v: unknown };

/**
 * Converts the `data` of a conformance case (a test case that is shared with Go's implementation) to a template value.
 */
export function parseCaseData(json: unknown): GoValue {
	if (Array.isArray(json)) return json.map(parseCaseData);
	if (typeof json !== "object" || json === null) return json as GoValue;
	if ("$go" in json) return parseTypedValue(json as GoSpec);
	return new Map(Object.entries(json).map(([key, value]) => [key, parseCaseData(value)]));
}

function parseTypedValue({ $go, v }: GoSpec): GoValue {
	switch ($go) {
		case "float64":
			return goFloat(parseGoFloat(v));
		case "int64":
		case "uint64":
		case "uint8":
		case "rune":
			return goValue(goType($go), normalizeInteger(BigInt(String(v))));
		case "[]byte":
			return goSlice(goType("byte"), [...new TextEncoder().encode(String(v))]);
		case "map[int]string":
			return goMap(
				goType("int"),
				goType("string"),
				new Map(Object.entries(v as object).map(([k, x]) => [Number(k), x])),
			);
		case "struct":
			return parseStruct(v, (type, fields) => goStruct(type, fields));
		case "ptr":
			return parseStruct(v, (type, fields) => goPointer(type, fields));
		default:
			return goValue(goType($go), v);
	}
}

function parseGoFloat(v: unknown): number {
	return Number(String(v).replace("Inf", "Infinity"));
}

/** Creates a struct with a new anonymous type, in which each field has the type of its value. */
function parseStruct(
	v: unknown,
	make: (type: StructType, fields: Readonly<Record<string, unknown>>) => GoValue,
): GoValue {
	const values = (v as readonly (readonly [string, unknown])[]).map(([name, x]) => [name, parseCaseData(x)] as const);
	const types: (readonly [string, GoType])[] = values.map(([name, x]) => [name, typeOf(x) ?? anyType]);
	const raw = values.map(([name, x]) => [name, rawOf(x)] as const);
	return make(structType("", Object.fromEntries(types)), Object.fromEntries(raw));
}
