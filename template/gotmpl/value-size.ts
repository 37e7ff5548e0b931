import { type GoValue, Typed } from "./values.ts";

/** The most that a function may print, convert, copy or compare. A value that is used twice counts twice. */
const valuesMax = 5_000_000;
/** Functions walk through values recursively, and the stack ends at a few thousand levels. */
export const valueDepthMax = 1_000;
/** A record, such as an instance of a service, counts as this many values. */
const recordValues = 20;
const charactersPerValue = 64;
/** It is cheaper to measure a list or map of up to this size again than to store its size. */
const remeasuredValuesMax = 32;

/** Says that a value exceeds a limit. Even a function that ignores other errors passes this one on. */
export class ValueLimitError extends Error {}

export function tooDeepError(): ValueLimitError {
	return new ValueLimitError(
		`the value contains itself, or has more than ${valueDepthMax} levels (limit "valueDepth")`,
	);
}

interface Size {
	/** A whole number, because V8 discards its optimized code when a field first gets a fraction. */
	characters: number;
	depth: number;
}

/**
 * Returns the value if a function can walk through all of it, and otherwise throws a `ValueLimitError`. This is quick
 * even for a list that has doubled itself many times, because each large list or map is measured once.
 */
export function walkable<Value extends GoValue>(value: Value): Value {
	if (typeof value === "object" && value !== null) measure(value, 0, { characters: 0, depth: 0 }, new Map());
	return value;
}

/** Measures a value at a level, and adds its size to `total`, which is the size of the list or map that contains it. */
function measure(value: unknown, level: number, total: Size, known: Map<object, Size>): void {
	const raw = value instanceof Typed ? value.raw : value;
	if (typeof raw === "string") total.characters += charactersPerValue + raw.length;
	else if (typeof raw !== "object" || raw === null) total.characters += charactersPerValue;
	else if (!Array.isArray(raw) && !(raw instanceof Map)) total.characters += recordValues * charactersPerValue;
	else {
		const size = known.get(raw) ?? measureItems(raw, level, known);
		if (size.characters > remeasuredValuesMax * charactersPerValue) known.set(raw, size);
		if (level + size.depth > valueDepthMax) throw tooDeepError();
		total.characters += size.characters;
		total.depth = Math.max(total.depth, size.depth + 1);
	}

	if (level > 0 && total.characters > valuesMax * charactersPerValue)
		throw new ValueLimitError(`the value has more than ${valuesMax} parts (limit "values")`);
}

function measureItems(items: unknown[] | Map<unknown, unknown>, level: number, known: Map<object, Size>): Size {
	if (level >= valueDepthMax) throw tooDeepError();

	const size = { characters: charactersPerValue, depth: 1 };
	items.forEach((item: unknown) => {
		measure(item, level + 1, size, known);
	});
	return size;
}
