import { goLength } from "./access.ts";
import { type GoValue, Typed } from "./values.ts";

/**
 * Returns whether `if` treats the value as true. False, 0, nil, and empty strings, slices and maps are false. Structs
 * are always true.
 */
export function isTrue(value: GoValue): boolean {
	if (typeof value !== "object") return isPlainTrue(value);
	if (value === null) return false;
	return value instanceof Typed ? isTypedTrue(value) : goLength(value) > 0;
}

/** Returns whether a primitive is true. Unlike in JavaScript, NaN is true, because it is not zero. */
function isPlainTrue(raw: unknown): boolean {
	return raw !== false && raw !== "" && raw !== 0 && raw !== 0n && raw !== undefined;
}

function isTypedTrue(value: Typed): boolean {
	const { kind } = value.type;
	if (kind === "struct") return true;
	if (kind === "slice" || kind === "map") return goLength(value) > 0;
	if (kind !== "complex128") return isPlainTrue(value.raw);
	const [real, imaginary] = value.raw as readonly [number, number];
	return real !== 0 || imaginary !== 0;
}
