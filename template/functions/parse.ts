import { parseBool } from "../../lib/options/flags.ts";
import { goFunc } from "../gotmpl/index.ts";
import type { FunctionFamily } from "./context.ts";

const int64Range = [-(2n ** 63n), 2n ** 63n - 1n] as const;
const uint64Range = [0n, 2n ** 64n - 1n] as const;

/**
 * Functions that convert strings to numbers and booleans as Go's `strconv` does. `""` becomes the zero value, because
 * `key` returns it while its data has not arrived.
 */
export const parseFunctions: FunctionFamily = {
	parseBool: goFunc("func(string) (bool, error)", (text: string) => {
		const value = text === "" ? false : parseBool(text);
		if (value === undefined) throw syntaxError("parseBool", "ParseBool", text);
		return value;
	}),
	parseInt: goFunc("func(string) (int64, error)", (text: string) => parseInteger(text)),
	parseUint: goFunc("func(string) (uint64, error)", (text: string) => {
		if (text === "") return 0;
		if (!/^\d+$/.test(text)) throw syntaxError("parseUint", "ParseUint", text);
		return parseInRange("parseUint", "ParseUint", text, uint64Range);
	}),
	parseFloat: goFunc("func(string) (float64, error)", (text: string) => {
		if (text === "") return 0;
		const value = parseFloat64(text);
		if (value === undefined) throw syntaxError("parseFloat", "ParseFloat", text);
		return value;
	}),
};

/** Reads a decimal 64-bit integer; `""` is 0. Errors have consul-template's text. */
export function parseInteger(text: string): number | bigint {
	if (text === "") return 0;
	if (!/^[+-]?\d+$/.test(text)) throw syntaxError("parseInt", "ParseInt", text);
	return parseInRange("parseInt", "ParseInt", text, int64Range);
}

/**
 * Reads a float as Go's `strconv.ParseFloat` does, but without hexadecimal numbers and underscores; returns undefined
 * for anything else.
 */
function parseFloat64(text: string): number | undefined {
	if (/^[+-]?(?:\d+(?:\.\d*)?|\.\d+)(?:[eE][+-]?\d+)?$/.test(text)) return Number(text);
	const special = /^([+-]?)(inf|infinity|nan)$/i.exec(text);
	if (special === null) return undefined;
	if (special[2]?.toLowerCase() === "nan") return Number.NaN;
	return special[1] === "-" ? Number.NEGATIVE_INFINITY : Number.POSITIVE_INFINITY;
}

function parseInRange(
	name: string,
	goName: string,
	text: string,
	[min, max]: readonly [bigint, bigint],
): number | bigint {
	const value = BigInt(text.replace(/^\+/, ""));
	if (value < min || value > max) {
		throw new Error(`${name}: strconv.${goName}: parsing "${text}": value out of range`);
	}
	return Number.isSafeInteger(Number(value)) ? Number(value) : value;
}

function syntaxError(name: string, goName: string, text: string): Error {
	return new Error(`${name}: strconv.${goName}: parsing ${JSON.stringify(text)}: invalid syntax`);
}
