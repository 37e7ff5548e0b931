/**
 * Implements Go's fmt for one value and one verb: `%v %+v %#v %T %d %s %q %x ...`.
 *
 * The flags have the same names as in Go's source: `sharp` is `#` and `plus` is `+`, while `sharpV` means `%#v` (Go
 * syntax) and `plusV` means `%+v` (with field names).
 */
import { elementType, isNilValue, pointee, sliceItems, sortedEntries, structFields } from "../access.ts";
import { bytesOfText, bytesToText } from "../bytes.ts";
import { type GoType, uint8Type } from "../types.ts";
import { walkable } from "../value-size.ts";
import { type GoValue, goValue, rawOf, Typed, typeOf, typeText } from "../values.ts";
import { type Flags, pad, plainFlags, truncate } from "./flags.ts";
import { formatComplex, formatFloatVerb, formatInteger, formatUnicode } from "./number.ts";
import { canBackquote, quote, quoteRune, runeText } from "./quote.ts";

/** The address that is printed for every pointer, function and channel, because our values have no addresses. */
const fakeAddress = 0xc000012000;

/** Formats a value as `print` does (`%v`). */
export function plainText(value: GoValue): string {
	if (typeof value === "string") return value;
	if (typeof value === "number" && Number.isSafeInteger(value)) return String(value);
	return formatValue(value, "v", plainFlags);
}

/**
 * Formats a value with a verb. If the verb does not apply to the value, returns Go's error notation: `%!d(string=x)`.
 */
export function formatValue(value: GoValue, verb: string, flags: Readonly<Flags>): string {
	if (value === undefined || value === null) {
		return verb === "v" || verb === "T" ? pad("<nil>", flags) : formatWrongVerb(value, verb, flags);
	}
	if (verb === "T") return formatString(typeText(value), "s", flags) ?? "";
	return formatNested(walkable(value), verb, flags, { depth: 0, methods: true });
}

/** The context of the value that is being formatted. */
type FormatContext = {
	/** How deeply the value is nested. Go prints a pointer as `&{...}` only at depth 0, and as an address below it. */
	readonly depth: number;
	/** Whether to call the value's `Error` or `String` method. False inside the error notation for a wrong verb. */
	readonly methods: boolean;
};

function formatNested(value: GoValue, verb: string, flags: Readonly<Flags>, context: FormatContext): string {
	const type = typeOf(value);
	if (type === undefined) return flags.sharpV ? "interface {}(nil)" : "<nil>";

	const described = context.methods ? describeByMethod(value, type, verb, flags) : undefined;
	if (described !== undefined) return formatString(described, verb, flags) ?? "";
	return formatKind(value, type, verb, flags, context) ?? formatWrongVerb(value, verb, flags);
}

/** Returns the result of a value's `Error` or `String` method, if the verb formats strings. */
function describeByMethod(value: GoValue, type: GoType, verb: string, flags: Readonly<Flags>): string | undefined {
	if (type.methods.size === 0 || flags.sharpV || !"vsxXq".includes(verb)) return undefined;
	const method = type.methods.get("Error") ?? type.methods.get("String");
	if (method === undefined || method.type.parameters.length > 0 || isNilValue(value)) return undefined;
	return String((method.call as (receiver: unknown) => unknown)(rawOf(value)));
}

/** Formats a value according to its kind. Returns undefined if the verb does not apply to that kind. */
function formatKind(
	value: GoValue,
	type: GoType,
	verb: string,
	flags: Readonly<Flags>,
	context: FormatContext,
): string | undefined {
	const raw = rawOf(value);
	switch (type.kind) {
		case "string":
			return formatString(raw as string, verb, flags);
		case "bool":
			return verb === "v" || verb === "t" ? pad(String(raw), flags) : undefined;
		case "float64":
			return "vbgGxXfFeE".includes(verb) ? formatFloatVerb(raw as number, verb, flags) : undefined;
		case "complex128":
			return "vbgGxXfFeE".includes(verb) ? formatComplex(raw as [number, number], verb, flags) : undefined;
		case "slice":
			return formatSlice(value, type.text, verb, flags, context);
		case "map":
			return formatMap(value, type.text, verb, flags, context);
		case "struct":
			return formatStruct(value, type.text, verb, flags, context);
		case "pointer":
			if (context.depth === 0 && !isNilValue(value)) {
				const target = pointee(value);
				const kind = typeOf(target)?.kind;
				if (kind === "slice" || kind === "struct" || kind === "map") {
					return `&${formatNested(target, verb, flags, { ...context, depth: 1 })}`;
				}
			}
			return formatAddress(isNilValue(value) ? 0 : fakeAddress, type.text, verb, flags);
		case "func":
		case "chan":
			return formatAddress(isNilValue(value) ? 0 : fakeAddress, type.text, verb, flags);
		case "interface":
			return undefined;
		case "int":
		case "int8":
		case "int16":
		case "int32":
		case "int64":
			return formatIntegerVerb(raw as number | bigint, /* signed */ true, verb, flags);
		case "uint":
		case "uint8":
		case "uint16":
		case "uint32":
		case "uint64":
			return formatIntegerVerb(raw as number | bigint, /* signed */ false, verb, flags);
	}
}

function formatIntegerVerb(
	value: number | bigint,
	signed: boolean,
	verb: string,
	flags: Readonly<Flags>,
): string | undefined {
	switch (verb) {
		case "v":
			return flags.sharpV && !signed
				? formatInteger(value, "x", { ...flags, sharp: true })
				: formatInteger(value, "d", flags);
		case "d":
		case "b":
		case "o":
		case "O":
		case "x":
		case "X":
			return formatInteger(value, verb, flags);
		case "c":
			return pad(runeText(value), flags);
		case "q":
			return pad(quoteRune(value, flags.plus), flags);
		case "U":
			return formatUnicode(value, flags);
		default:
			return undefined;
	}
}

function formatString(text: string, verb: string, flags: Readonly<Flags>): string | undefined {
	switch (verb) {
		case "v":
			return flags.sharpV ? formatQuoted(text, flags) : pad(truncate(text, flags), flags);
		case "s":
			return pad(truncate(text, flags), flags);
		case "q":
			return formatQuoted(text, flags);
		case "x":
		case "X":
			return formatHexBytes(bytesOfText(text), verb, flags);
		default:
			return undefined;
	}
}

function formatQuoted(text: string, flags: Readonly<Flags>): string {
	const truncated = truncate(text, flags);
	if (flags.sharp && canBackquote(truncated)) return pad(`\`${truncated}\``, flags);
	return pad(quote(truncated, flags.plus), flags);
}

function formatHexBytes(bytes: Uint8Array, verb: "x" | "X", flags: Readonly<Flags>): string {
	const truncated = [...bytes.subarray(0, flags.precision ?? bytes.length)];
	const pairs = truncated
		.map((byte) => byte.toString(16).padStart(2, "0"))
		.map((pair) => (verb === "X" ? pair.toUpperCase() : pair));

	const prefix = flags.sharp && pairs.length > 0 ? `0${verb}` : "";
	return pad(flags.space ? pairs.map((pair) => prefix + pair).join(" ") : prefix + pairs.join(""), flags);
}

function formatSlice(
	value: GoValue,
	type: string,
	verb: string,
	flags: Readonly<Flags>,
	context: FormatContext,
): string {
	const items = sliceItems(value);
	const elem = elementType(value);
	// With a string verb, Go formats a byte slice as text instead of as a list.
	if (elem === uint8Type && "sqxX".includes(verb)) {
		return formatString(bytesToText(Uint8Array.from(items as readonly number[])), verb, flags) ?? "";
	}

	const elementContext = { ...context, depth: context.depth + 1 };
	const texts = items.map((item) => formatNested(goValue(elem, item), verb, flags, elementContext));
	if (!flags.sharpV) return `[${texts.join(" ")}]`;

	const typeName = context.depth === 0 && type === "[]uint8" ? "[]byte" : type;
	return isNilValue(value) ? `${typeName}(nil)` : `${typeName}{${texts.join(", ")}}`;
}

function formatMap(value: GoValue, type: string, verb: string, flags: Readonly<Flags>, context: FormatContext): string {
	const elementContext = { ...context, depth: context.depth + 1 };
	const texts = sortedEntries(value).map(
		([key, element]) =>
			`${formatNested(key, verb, flags, elementContext)}:${formatNested(element, verb, flags, elementContext)}`,
	);
	if (!flags.sharpV) return `map[${texts.join(" ")}]`;
	return isNilValue(value) ? `${type}(nil)` : `${type}{${texts.join(", ")}}`;
}

function formatStruct(
	value: GoValue,
	type: string,
	verb: string,
	flags: Readonly<Flags>,
	context: FormatContext,
): string {
	const elementContext = { ...context, depth: context.depth + 1 };
	const named = flags.plusV || flags.sharpV;
	const texts = structFields(value).map(
		([name, field]) => `${named ? `${name}:` : ""}${formatNested(field, verb, flags, elementContext)}`,
	);
	return flags.sharpV ? `${type}{${texts.join(", ")}}` : `{${texts.join(" ")}}`;
}

/**
 * Formats the address of a pointer, function or channel, where 0 means nil. With `%v` and `%p`, the `#` flag removes
 * the `0x` prefix instead of adding it, so the flag is inverted.
 */
function formatAddress(pointerAddress: number, type: string, verb: string, flags: Readonly<Flags>): string | undefined {
	switch (verb) {
		case "v":
			if (flags.sharpV) return `(${type})(${pointerAddress === 0 ? "nil" : `0x${pointerAddress.toString(16)}`})`;
			return pointerAddress === 0
				? pad("<nil>", flags)
				: formatInteger(pointerAddress, "x", { ...flags, sharp: !flags.sharp });
		case "p":
			return formatInteger(pointerAddress, "x", { ...flags, sharp: !flags.sharp });
		case "b":
		case "o":
		case "d":
		case "x":
		case "X":
			return formatInteger(pointerAddress, verb, flags);
		default:
			return undefined;
	}
}

/** Returns what Go writes if a verb does not apply to the value: `%!d(string=x)`. */
function formatWrongVerb(value: GoValue, verb: string, flags: Readonly<Flags>): string {
	if (value === undefined || value === null) return `%!${verb}(<nil>)`;
	return `%!${verb}(${typeText(value)}=${formatNested(value, "v", flags, { depth: 0, methods: false })})`;
}

/**
 * Formats values as Go's `Sprint` does, with a space between two values if neither is a string. Returns the pieces of
 * the output.
 */
export function printValues(values: readonly GoValue[]): string[] {
	const parts: string[] = [];
	let previousIsText = true;
	for (const value of values) {
		const isText = typeof value === "string" || (value instanceof Typed && value.type.kind === "string");
		if (parts.length > 0 && !isText && !previousIsText) parts.push(" ");
		parts.push(plainText(value));
		previousIsText = isText;
	}

	return parts;
}
