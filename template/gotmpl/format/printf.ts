import { joinTexts } from "../bytes.ts";
import { isInteger } from "../types.ts";
import { type GoValue, kindOf, rawOf, typeText } from "../values.ts";
import { type Flags, newFlags, plainFlags } from "./flags.ts";
import { formatValue } from "./value.ts";

/** The largest width, precision or argument index that is accepted, as in Go. */
const numberMax = 1_000_000;

/** Formats like Go's `Sprintf`. It never throws: errors in the format string are written into the result. */
export function sprintf(format: string, values: readonly GoValue[]): string {
	const state: State = { format, values, at: 0, argument: 0, reordered: false, isIndexValid: true };
	const parts: string[] = [];

	while (state.at < format.length) {
		const percent = format.indexOf("%", state.at);
		const end = percent === -1 ? format.length : percent;
		if (end > state.at) parts.push(format.slice(state.at, end));
		state.at = end + 1;
		if (percent !== -1) parts.push(formatDirective(state));
	}

	if (!state.reordered && state.argument < values.length)
		parts.push(formatExtraArguments(values.slice(state.argument)));
	return joinTexts(parts);
}

type State = {
	readonly format: string;
	readonly values: readonly GoValue[];
	at: number;
	/** Index of the next value to use. */
	argument: number;
	/** Set once the format has used an explicit argument index such as `%[2]d`. Unused values are then not an error. */
	reordered: boolean;
	/** False if the directive's explicit argument index is invalid. */
	isIndexValid: boolean;
};

function formatExtraArguments(values: readonly GoValue[]): string {
	const texts = values.map((value) =>
		value === undefined || value === null ? "<nil>" : `${typeText(value)}=${formatValue(value, "v", plainFlags)}`,
	);
	return `%!(EXTRA ${texts.join(", ")})`;
}

/**
 * Formats one directive; `state.at` is the position after its `%`. The syntax is `%[FLAGS][WIDTH][.PRECISION]VERB`. The
 * width and the precision can be `*`, which takes them from an argument. An argument index such as `[2]` can precede
 * each `*` and the verb, but not digits or the point.
 */
function formatDirective(state: State): string {
	const { format, values } = state;
	const flags = newFlags();
	state.isIndexValid = true;
	readFlags(state, flags);
	let followsIndex = readIndex(state);

	const errors: string[] = [];
	if (format[state.at] === "*") {
		if (!takeWidth(state, flags)) errors.push("%!(BADWIDTH)");
		followsIndex = false;
	} else {
		flags.width = readDigits(state);
		if (followsIndex && flags.width !== undefined) state.isIndexValid = false;
	}

	if (format[state.at] === ".") {
		state.at++;
		if (followsIndex) state.isIndexValid = false;
		followsIndex = readIndex(state);
		if (format[state.at] === "*") {
			if (!takePrecision(state, flags)) errors.push("%!(BADPREC)");
			followsIndex = false;
		} else flags.precision = readDigits(state) ?? 0;
	}

	if (!followsIndex) readIndex(state);
	const verb = String.fromCodePoint(format.codePointAt(state.at) ?? 0);
	if (state.at >= format.length) return `${errors.join("")}%!(NOVERB)`;
	state.at += verb.length;
	return errors.join("") + formatArgument(state, verb, flags, values);
}

function formatArgument(state: State, verb: string, flags: Flags, values: readonly GoValue[]): string {
	if (verb === "%") return "%";
	if (!state.isIndexValid) return `%!${verb}(BADINDEX)`;
	if (state.argument >= values.length) return `%!${verb}(MISSING)`;

	// With `%v`, the flags `#` and `+` choose a different format, and lose their usual meaning.
	if (verb === "v") {
		flags.sharpV = flags.sharp;
		flags.sharp = false;
		flags.plusV = flags.plus;
		flags.plus = false;
	}

	return formatValue(values[state.argument++], verb, flags);
}

const flagNames: ReadonlyMap<string | undefined, "sharp" | "zero" | "plus" | "minus" | "space"> = new Map([
	["#", "sharp"],
	["0", "zero"],
	["+", "plus"],
	["-", "minus"],
	[" ", "space"],
]);

function readFlags(state: State, flags: Flags): void {
	for (; ; state.at++) {
		const name = flagNames.get(state.format[state.at]);
		if (name === undefined) return;
		flags[name] = true;
	}
}

/**
 * Reads an argument index such as `[3]`, and returns whether it is well-formed. An index that is out of range makes the
 * directive fail.
 */
function readIndex(state: State): boolean {
	if (state.format[state.at] !== "[") return false;
	state.reordered = true;

	const close = state.format.indexOf("]", state.at);
	if (close === -1) {
		state.isIndexValid = false;
		state.at++;
		return false;
	}

	const text = state.format.slice(state.at + 1, close);
	state.at = close + 1;
	const index = /^\d+$/.test(text) ? Number(text) : undefined;
	if (index !== undefined && index >= 1 && index <= state.values.length) {
		state.argument = index - 1;
		return true;
	}

	state.isIndexValid = false;
	return index !== undefined && index <= numberMax;
}

function readDigits(state: State): number | undefined {
	const start = state.at;
	while (/^\d$/.test(state.format[state.at] ?? "")) state.at++;
	if (state.at === start) return undefined;

	const number = Number(state.format.slice(start, state.at));
	if (number <= numberMax) return number;
	// As in Go, a number that is too large consumes the rest of the format.
	state.at = state.format.length;
	return undefined;
}

/** Reads `*`, which takes the width from the next value. A negative width also sets the `-` flag. */
function takeWidth(state: State, flags: Flags): boolean {
	const width = takeInteger(state);
	if (width === undefined) return false;
	flags.width = Math.abs(width);
	if (width < 0) {
		flags.minus = true;
		flags.zero = false;
	}
	return true;
}

/**
 * Reads `.*`, which takes the precision from the next value. Returns false, and leaves the precision unset, if that
 * value is negative or not a valid integer.
 */
function takePrecision(state: State, flags: Flags): boolean {
	const precision = takeInteger(state);
	if (precision === undefined || precision < 0) return false;
	flags.precision = precision;
	return true;
}

/** Skips a `*` and returns the next value; undefined if it is missing, not an integer, or too large. */
function takeInteger(state: State): number | undefined {
	state.at++;
	if (state.argument >= state.values.length) return undefined;

	const value = state.values[state.argument++];
	const kind = kindOf(value);
	if (kind === "invalid" || !isInteger(kind)) return undefined;
	const number = Number(rawOf(value));
	return Math.abs(number) <= numberMax ? number : undefined;
}
