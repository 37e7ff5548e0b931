import { type Flags, pad } from "./flags.ts";
import { type FloatVerb, formatFloat } from "./float.ts";
import { isPrintable, runeText } from "./quote.ts";

/**
 * The last argument of `pad`. An integer's leading zeros are already part of its digits, and `Inf` and `NaN` get none.
 */
const withoutZeros = false;

/** The prefixes that the `#` flag adds, by verb. */
const prefixes: Readonly<Record<string, string>> = { b: "0b", o: "0", x: "0x", X: "0X" };
const radixes: Readonly<Record<string, number>> = { b: 2, o: 8, O: 8, d: 10, v: 10, x: 16, X: 16 };

/**
 * Formats an integer for `%d %b %o %O %x %X`. A precision, or a width with the flag `0`, adds leading zeros after the
 * sign.
 */
export function formatInteger(value: number | bigint, verb: string, flags: Readonly<Flags>): string {
	const negative = value < 0;
	// As in Go, 0 with a precision of 0 has no digits.
	if (flags.precision === 0 && (value === 0 || value === 0n)) return pad("", flags, withoutZeros);

	let digits = (negative ? -value : value).toString(radixes[verb] ?? 10);
	if (verb === "X") digits = digits.toUpperCase();
	digits = digits.padStart(minimumDigits(negative, flags), "0");
	const hasOctalPrefix = verb === "o" && digits.startsWith("0");
	if (flags.sharp && !hasOctalPrefix) digits = (prefixes[verb] ?? "") + digits;
	if (verb === "O") digits = `0o${digits}`;

	return pad(formatSign(negative, flags) + digits, flags, withoutZeros);
}

function formatSign(negative: boolean, flags: Readonly<Flags>): string {
	if (negative) return "-";
	if (flags.plus) return "+";
	return flags.space ? " " : "";
}

function minimumDigits(negative: boolean, flags: Readonly<Flags>): number {
	if (flags.precision !== undefined) return flags.precision;
	if (!flags.zero || flags.minus || flags.width === undefined) return 0;
	// The sign takes up one character of the width.
	return negative || flags.plus || flags.space ? flags.width - 1 : flags.width;
}

/**
 * Formats `%U`, as in `U+00E9`. The `#` flag appends the character itself. A negative number is treated as an unsigned
 * 64-bit value.
 */
export function formatUnicode(value: number | bigint, flags: Readonly<Flags>): string {
	const code = value < 0 ? BigInt.asUintN(64, BigInt(value)) : value;
	const digits = code
		.toString(16)
		.toUpperCase()
		.padStart(Math.max(4, flags.precision ?? 4), "0");
	const character = flags.sharp && code <= 0x10ffff ? runeText(code) : "";
	const suffix = character !== "" && isPrintable(character) ? ` '${character}'` : "";
	return pad(`U+${digits}${suffix}`, flags, withoutZeros);
}

/**
 * Formats a float. Without a precision, `e` and `f` write six decimals, and the other verbs write as many as needed.
 */
export function formatFloatVerb(value: number, verb: string, flags: Readonly<Flags>): string {
	const form = (verb === "v" ? "g" : verb.toLowerCase()) as FloatVerb;
	const precision = flags.precision ?? (form === "e" || form === "f" ? 6 : undefined);
	let text = formatFloat(value, form, precision);
	if (verb === "G" || verb === "E" || verb === "X") text = text.toUpperCase();

	// From here on, the text always starts with a sign or a space. An unwanted "+" is removed again below.
	if (!text.startsWith("-") && !text.startsWith("+")) text = `+${text}`;
	if (flags.space && text.startsWith("+") && !flags.plus) text = ` ${text.slice(1)}`;

	if (!Number.isFinite(value)) {
		const isUnsignedNaN = Number.isNaN(value) && !flags.space && !flags.plus;
		return pad(isUnsignedNaN ? text.slice(1) : restoreInfAndNaN(text), flags, withoutZeros);
	}

	if (flags.sharp && verb !== "b") text = withDecimalPoint(text, verb, flags.precision);
	if (!flags.plus && text.startsWith("+")) return pad(text.slice(1), flags);
	// The zeros go between the sign and the digits.
	if (flags.zero && !flags.minus && flags.width !== undefined) {
		return text.slice(0, 1) + text.slice(1).padStart(flags.width - 1, "0");
	}
	return pad(text, flags);
}

/** Restores the case of `Inf` and `NaN`, which stay the same even with an uppercase verb. */
function restoreInfAndNaN(text: string): string {
	return text.replace("INF", "Inf").replace("NAN", "NaN");
}

/**
 * Implements the `#` flag for floats, which always writes a decimal point. With `%g`, it also pads the number with
 * trailing zeros up to the precision (6 by default). `text` must start with a sign.
 */
function withDecimalPoint(text: string, verb: string, precision: number | undefined): string {
	const hex = verb === "x" || verb === "X";
	const [, number = "", exponent = ""] = (hex ? /^([^pP]*)(.*)$/ : /^([^eE]*)(.*)$/).exec(text) ?? [];

	let missingDigits = "vgGx".includes(verb) ? (precision ?? 6) : 0;
	const body = number.slice(1);
	const significant = body.replace(".", "").replace(/^0+/, "");
	missingDigits -= significant.length;

	let result = number;
	if (!number.includes(".")) {
		// The digit of a lone 0 counts towards the precision, although it was stripped as a leading zero above.
		if (body === "0") missingDigits--;
		result += ".";
	}

	return result + "0".repeat(Math.max(missingDigits, 0)) + exponent;
}

/** Formats a complex number: `(1+2i)`. */
export function formatComplex(value: readonly [number, number], verb: string, flags: Readonly<Flags>): string {
	const real = formatFloatVerb(value[0], verb, flags);
	return `(${real}${formatFloatVerb(value[1], verb, { ...flags, plus: true })}i)`;
}
