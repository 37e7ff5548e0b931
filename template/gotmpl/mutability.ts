import type { GoType } from "./types.ts";
import { type GoValue, rawOf, typeOf } from "./values.ts";

/** The maximum number of values that are examined. Anything larger is treated as mutable. */
const valuesMax = 100_000;

type Part = readonly [type: GoType | undefined, raw: unknown];

/**
 * Returns whether a template could change this value, or anything inside it. That is true of a `map[string]any`, which
 * functions such as `sprig_set` change in place, of the store of `scratch`, and of functions and channels, whose state
 * is hidden.
 */
export function isMutable(value: GoValue): boolean {
	const pending: Part[] = [[typeOf(value), rawOf(value)]];

	// The loop also visits the parts that it appends.
	for (const [type, raw] of pending) {
		if (type === undefined || raw === undefined || raw === null || isFixedType(type)) continue;
		if (raw instanceof Map || type.kind === "func" || type.kind === "chan") return true;

		for (const part of listParts(type, raw)) if (pending.push(part) > valuesMax) return true;
	}

	return false;
}

function listParts(type: GoType, raw: unknown): readonly Part[] {
	if (type.kind === "interface") return [[typeOf(raw as GoValue), rawOf(raw as GoValue)]];
	if (type.kind === "pointer") return [[type.elem, raw]];
	if (type.kind === "slice" || type.kind === "map") {
		const elements: readonly unknown[] = Array.isArray(raw) ? raw : Object.values(raw as object);
		return elements.filter((element) => typeof element !== "string").map((element) => [type.elem, element]);
	}

	const fields = type.kind === "struct" ? [...type.fields.values()] : [];
	return fields.map((field) => [field.type, (raw as Record<string, unknown>)[field.name]]);
}

const fixedTypes = new WeakMap<GoType, boolean>();

/**
 * Returns whether no value of this type is mutable. That is true of the catalog's records, so their lists are not
 * examined one by one.
 */
function isFixedType(type: GoType): boolean {
	const known = fixedTypes.get(type);
	if (known !== undefined) return known;

	// A type that contains itself finds this entry, so its values are examined.
	fixedTypes.set(type, false);
	const isFixed = hasOnlyFixedParts(type);
	fixedTypes.set(type, isFixed);
	return isFixed;
}

function hasOnlyFixedParts(type: GoType): boolean {
	if (type.kind === "interface" || type.kind === "func" || type.kind === "chan") return false;
	if (type.kind === "pointer" || type.kind === "slice" || type.kind === "map") return isFixedType(type.elem);
	if (type.kind !== "struct") return true;

	// A struct with methods but no fields, such as `scratch`, keeps its state outside of its type.
	const hasHiddenState = type.methods.size > 0 && type.fields.size === 0;
	return !hasHiddenState && [...type.fields.values()].every((field) => isFixedType(field.type));
}
