import { fieldValue, sliceElements, sortedMapEntries, structTypeOf } from "../functions/index.ts";
import { type GoType, type GoValue, goValue, rawOf, Typed, typeOf } from "../gotmpl/index.ts";

// Converts between the values of Go templates and the plain JavaScript data that Handlebars works with.
//
// Converted values carry two pieces of metadata under symbol keys, which templates cannot see. A WeakMap would also
// work, but with a hundred thousand values it would make each garbage collection take a second.

/**
 * The order in which Go visits the keys of a map. It must be stored separately, because JavaScript objects always list
 * integer-like keys first.
 */
const visitOrder = Symbol("order");

/**
 * The template value that a plain value was converted from, so that it keeps its Go type when it is passed to a
 * function.
 */
const origin = Symbol("origin");

/** The context from which a partial's context was copied, when the partial gets parameters. */
const base = Symbol("base");

interface WithMetadata {
	[base]?: unknown;
	[visitOrder]?: readonly string[];
	[origin]?: GoValue;
}

/**
 * The prototype of converted objects. It has no properties that templates could reach. It defines only a string
 * conversion, so that `log` and the keys of `scratchSet` accept an object.
 */
const plainPrototype: object = Object.create(null, { [Symbol.toPrimitive]: { value: () => "[object Object]" } });

/**
 * The maximum number of iterations of all loops in one Handlebars rendering. Go templates are limited by their number
 * of steps instead.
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
		// A struct without a raw value is a nil pointer.
		if ((value as Typed).raw === undefined) return null;
		// Go prints a Nomad variable item as its value by calling a method. Handlebars cannot call methods, so return the
		// value itself.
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

function plainObject(names: Iterable<string>, getMember: (name: string, at: number) => GoValue): WithMetadata {
	const plain: Record<string, unknown> = Object.create(plainPrototype);
	let at = 0;
	for (const name of names) plain[name] = toPlainValue(getMember(name, at++));
	return plain;
}

function withOrigin<T extends object>(plain: T, value: GoValue): T {
	(plain as WithMetadata)[origin] = value;
	return plain;
}

/**
 * Converts plain data to a template value. Data that was created by `toPlainValue` yields its original value; any other
 * data is converted according to its JavaScript type.
 */
export function plainToGoValue(plain: unknown): GoValue {
	if (plain === undefined || plain === null) return null;
	if (typeof plain !== "object") return plain as GoValue;

	const original = (plain as WithMetadata)[origin];
	if (original !== undefined) return original;
	if (Array.isArray(plain)) return plain.map(plainToGoValue);
	return new Map(Object.entries(plain).map(([key, value]) => [key, plainToGoValue(value)]));
}

/** Returns the keys of an object in the order in which `each` visits them. */
export function keysInOrder(object: object): readonly string[] {
	return (object as WithMetadata)[visitOrder] ?? Object.keys(object);
}

/** The context of a template without `for_each`. */
export const noData: unknown = toPlainValue(new Map());

/** Returns the context of a partial that gets parameters. It remains known which record it extends. */
export function withParameters(context: unknown, parameters: object): unknown {
	const fields = typeof context === "object" && context !== null ? Object.entries(context) : [];
	return { ...Object.fromEntries(fields), ...parameters, [base]: withoutParameters(context) };
}

function withoutParameters(plain: unknown): unknown {
	return (plain as WithMetadata | null | undefined)?.[base] ?? plain;
}

/** Returns whether a context has no data, apart from a partial's parameters. */
export function isNoData(plain: unknown): boolean {
	return withoutParameters(plain) === noData;
}

/**
 * Returns the field names of a value that was converted from a Go struct, such as a service instance. Returns undefined
 * for maps and other values, because their keys depend on the data.
 */
export function recordFields(plain: unknown): readonly string[] | undefined {
	const original = (withoutParameters(plain) as WithMetadata)[origin];
	const struct = original === undefined ? undefined : structTypeOf(original);
	return struct && [...struct.fields.keys()];
}
