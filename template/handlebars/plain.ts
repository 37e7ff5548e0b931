import { fieldValue, sliceElements, sortedMapEntries, structTypeOf } from "../functions/index.ts";
import { type GoType, type GoValue, goValue, rawOf, Typed, typeOf } from "../gotmpl/index.ts";

// The next two properties are stored on plain values under symbols, which templates cannot see. With a WeakMap, a
// hundred thousand values would make each garbage collection take a second.

/**
 * The order in which Go visits a map. It is stored separately, because JavaScript objects list integer-like keys first.
 */
const visitOrder = Symbol("order");
/**
 * The template value that a plain value was converted from, so that it keeps its Go type when it is passed to a
 * function.
 */
const origin = Symbol("origin");

interface Marked {
	[visitOrder]?: readonly string[];
	[origin]?: GoValue;
}

/**
 * The prototype of plain objects. It has no properties that templates could reach, and makes an object print as usual
 * in JavaScript.
 */
const printable: object = Object.create(null, { [Symbol.toPrimitive]: { value: () => "[object Object]" } });

/**
 * Maximum number of iterations of all loops in a rendering. Go templates are limited by their number of steps instead.
 */
export const iterationsMax = 500_000;

/**
 * Converts a template value to the plain data that Handlebars uses: objects without inherited properties, arrays,
 * strings and numbers.
 */
export function toPlainValue(value: GoValue): unknown {
	if (typeof value !== "object" || value === null) return value ?? null;

	const elements = sliceElements(value);
	if (elements !== undefined) return withOrigin(elements.map(toPlainValue), value);

	const entries = sortedMapEntries(value);
	if (entries !== undefined) {
		const keys = entries.map(([key]) => String(rawOf(key)));
		const plain = plainObject(keys, (_, at) => entries[at]?.[1]);
		plain[visitOrder] = keys;
		return withOrigin(plain, value);
	}

	const struct = structTypeOf(value);
	if (struct !== undefined) {
		if ((value as Typed).raw === undefined) return null;
		// Go prints such an item through a method, which Handlebars cannot call, so use its value instead.
		if (struct.text === "dependency.NomadVarItem") return fieldValue(value, "Value");
		const plain = plainObject(struct.fields.keys(), (name) => fieldValue(value, name));
		return withOrigin(plain, value);
	}

	if (value instanceof Typed && value.type.kind === "chan")
		return Array.from(channelValues(value.raw, value.type.elem), toPlainValue);
	return typeOf(value)?.kind === "func" ? null : rawOf(value);
}

/** Yields the values of a channel. */
function* channelValues(channel: unknown, type: GoType): Generator<GoValue> {
	let count = 0;
	for (const raw of (channel ?? []) as Iterable<unknown>) {
		if (++count > iterationsMax) throw new Error(`a loop runs for more than ${iterationsMax} iterations`);
		yield goValue(type, raw);
	}
}

function plainObject(names: Iterable<string>, getMember: (name: string, at: number) => GoValue): Marked {
	const plain: Record<string, unknown> = Object.create(printable);
	let at = 0;
	for (const name of names) plain[name] = toPlainValue(getMember(name, at++));
	return plain;
}

function withOrigin<T extends object>(plain: T, value: GoValue): T {
	(plain as Marked)[origin] = value;
	return plain;
}

/**
 * Converts plain data back to the template value that it came from, or else to the one that corresponds to its
 * JavaScript type.
 */
export function plainToGoValue(plain: unknown): GoValue {
	if (plain === undefined || plain === null) return null;
	if (typeof plain !== "object") return plain as GoValue;

	const original = (plain as Marked)[origin];
	if (original !== undefined) return original;
	if (Array.isArray(plain)) return plain.map(plainToGoValue);
	return new Map(Object.entries(plain).map(([key, value]) => [key, plainToGoValue(value)]));
}

/** Returns the keys of an object in the order in which `each` visits them. */
export function keysInOrder(object: object): readonly string[] {
	return (object as Marked)[visitOrder] ?? Object.keys(object);
}

/**
 * Returns the fields of a record, such as an instance; undefined for maps and other values, whose keys depend on the
 * data.
 */
export function recordFields(plain: unknown): readonly string[] | undefined {
	const original = (plain as Marked)[origin];
	const struct = original === undefined ? undefined : structTypeOf(original);
	return struct && [...struct.fields.keys()];
}
