/** Implements `index`, `slice` and `len`. */
import { elementAt, elementType, goLength, indirect, isNilValue, keyType, mapElement, sliceItems } from "./access.ts";
import { byteAt, sliceBytes } from "./bytes.ts";
import { Advice, EmptyList } from "./error.ts";
import { canBeNil, type GoType, isAssignable, isInteger, uint8Type } from "./types.ts";
import { type GoValue, goValue, kindOf, rawOf, Typed, typeOf, typeText } from "./values.ts";

/**
 * Implements `index x 1 2`, which is `x[1][2]`. Throws an Error if an index is out of range for a slice or string. A
 * missing map key returns the zero value.
 */
export function index(container: GoValue, keys: readonly GoValue[]): GoValue {
	if (isAbsent(container)) throw new Error("index of untyped nil");
	return keys.reduce<GoValue>((value, key) => indexOnce(indirect(value), key), container);
}

function indexOnce(item: GoValue, key: GoValue): GoValue {
	const kind = kindOf(item);
	if (kind === "invalid" || (kind === "pointer" && isNilValue(item))) throw new Error("index of nil pointer");

	if (kind === "slice") {
		const at = checkIndex(key, goLength(item), () => explainLength(item));
		// `checkIndex` allows an index that equals the length, as in Go, where it then fails with a different message.
		if (at === goLength(item)) throw new Error("reflect: slice index out of range", { cause: explainLength(item) });
		return elementAt(item, at);
	}

	if (kind === "string") {
		const text = rawOf(item) as string;
		const at = checkIndex(key, goLength(text));
		if (at === goLength(text)) throw new Error("reflect: string index out of range");
		return goValue(uint8Type, byteAt(text, at));
	}

	if (kind !== "map") throw new Error(`can't index item of type ${typeText(item)}`);
	const element = mapElement(item, convertArgument(key, keyType(item)));
	return element === undefined ? goValue(elementType(item), undefined) : element.found;
}

function explainLength(list: GoValue): Error {
	const length = goLength(list);
	if (length === 0) return new EmptyList(rawOf(list));
	return new Advice(
		`the list has ${length === 1 ? "one element" : `${length} elements`}, and the first has the index 0`,
	);
}

/** Validates an index or slice bound, which must be an integer from 0 to `max` inclusive. */
function checkIndex(value: GoValue, max: number, explain?: () => Error): number {
	const kind = kindOf(value);
	if (kind === "invalid") throw new Error("cannot index slice/array with nil");
	if (!isInteger(kind)) {
		const cause = new Advice("a list has positions, not keys; to look for an element, use contains");
		throw new Error(`cannot index slice/array with type ${typeText(value)}`, { cause });
	}

	const at = rawOf(value) as number | bigint;
	// Go prints an unsigned index as a signed one.
	if (at < 0 || at > max)
		throw new Error(`index out of range: ${BigInt.asIntN(64, BigInt(at))}`, { cause: explain?.() });
	return Number(at);
}

/**
 * Converts a value for a parameter or key of `type`. Any integer is converted to the required integer type, and nil to
 * that type's nil.
 */
export function convertArgument(value: GoValue, type: GoType): GoValue {
	const from = typeOf(value);
	if (from === undefined) {
		if (!canBeNil(type)) throw new Error(`value is nil; should be of type ${type.text}`);
		return goValue(type, undefined);
	}

	if (isAssignable(from, type)) return value;
	if (isInteger(from.kind) && isInteger(type.kind)) return goValue(type, rawOf(value));
	throw new Error(`value has type ${from.text}; should be ${type.text}`);
}

/** Implements `slice x 1 2`, which is `x[1:2]`, for slices and strings. Strings are sliced by bytes. */
export function slice(value: GoValue, bounds: readonly GoValue[]): GoValue {
	if (isAbsent(value)) throw new Error("slice of untyped nil");
	const item = indirect(value);
	const kind = kindOf(item);
	if (kind === "pointer") throw new Error("slice of nil pointer");
	if (bounds.length > 3) throw new Error(`too many slice indexes: ${bounds.length}`);
	if (kind === "string" && bounds.length === 3) throw new Error("cannot 3-index slice a string");
	if (kind !== "string" && kind !== "slice") throw new Error(`can't slice item of type ${typeText(item)}`);

	const length = goLength(item);
	const [from = 0, to = length, capacity = length] = bounds.map((bound) =>
		checkIndex(bound, length, kind === "slice" ? () => explainLength(item) : undefined),
	);
	if (from > to) throw new Error(`invalid slice index: ${from} > ${to}`);
	if (to > capacity) throw new Error(`invalid slice index: ${to} > ${capacity}`);

	if (kind === "string") {
		const part = sliceBytes(rawOf(item) as string, from, to);
		return item instanceof Typed ? goValue(item.type, part) : part;
	}

	const items = sliceItems(item).slice(from, to);
	return item instanceof Typed ? goValue(item.type, items) : (items as readonly GoValue[]);
}

/** Implements `len`: returns the number of bytes in a string, or the number of elements in a slice or map. */
export function length(value: GoValue): number {
	if (value === undefined) throw new Error("reflect: call of reflect.Value.Type on zero Value");
	const item = indirect(value);
	const kind = kindOf(item);
	if (kind === "invalid" || (kind === "pointer" && isNilValue(item))) throw new Error("len of nil pointer");
	if (kind !== "string" && kind !== "slice" && kind !== "map" && kind !== "chan") {
		throw new Error(`len of type ${typeText(item)}`);
	}
	return goLength(item);
}

function isAbsent(value: GoValue): boolean {
	return value === undefined || value === null;
}
