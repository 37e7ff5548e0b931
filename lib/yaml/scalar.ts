/**
 * The version of Go's yaml library whose rules decide the type of a plain (unquoted) scalar. `v2` also treats the YAML
 * 1.1 words `yes`, `no`, `on` and `off` as booleans, whereas `v3` treats them as strings.
 */
export type YamlRules = "v2" | "v3";

/** A value that is not a collection. Integers are `bigint`, floats `number`. */
export type YamlScalar = string | number | bigint | boolean | null;

const nullWords = new Set(["", "~", "null", "Null", "NULL"]);
const trueWords = new Set(["true", "True", "TRUE"]);
const falseWords = new Set(["false", "False", "FALSE"]);
/** Words that are booleans only in YAML 1.1. */
const yaml11TruePattern = /^(?:y|Y|yes|Yes|YES|on|On|ON)$/;
const yaml11FalsePattern = /^(?:n|N|no|No|NO|off|Off|OFF)$/;

const integerPattern = /^([+-]?)(0[xX][0-9a-fA-F]+|0[bB][01]+|0[oO]?[0-7]+|0|[1-9][0-9]*)$/;
const floatPattern = /^[-+]?(?:\.[0-9]+|[0-9]+(?:\.[0-9]*)?)(?:[eE][-+]?[0-9]+)?$/;
const uint64Max = 2n ** 64n - 1n;
const int64MagnitudeMax = 2n ** 63n;

/**
 * A lookup table by ASCII code. An entry is 1 if a scalar that begins with that character might be a number, boolean or
 * null. All other scalars are strings, and need no parsing.
 */
const canBeTyped = Uint8Array.from({ length: 128 }, (_, code) =>
	Number(/[-+.~\dfnoty]/i.test(String.fromCharCode(code))),
);
/** The length of `false`, the longest word for a boolean or null. */
const wordLengthMax = 5;

/**
 * Returns the value of a plain scalar. Times, dates, addresses and anything else that is not recognized are strings.
 */
export function parsePlainScalar(text: string, rules: YamlRules): YamlScalar {
	if (text !== "" && canBeTyped[text.charCodeAt(0)] !== 1) return text;

	if (text.length <= wordLengthMax) {
		if (nullWords.has(text)) return null;
		if (trueWords.has(text)) return true;
		if (falseWords.has(text)) return false;
		if (rules === "v2" && yaml11TruePattern.test(text)) return true;
		if (rules === "v2" && yaml11FalsePattern.test(text)) return false;
	}

	return parseNumber(text) ?? text;
}

/** Matches short decimal integers, which are the most common numbers. */
const shortIntegerPattern = /^(?:0|[1-9]\d{0,14})$/;
/**
 * An integer with more significant digits than this does not fit in 64 bits, even in binary notation. The length is
 * checked before the conversion to `bigint`, whose cost grows faster than the number of digits.
 */
const digitsMax = 64;

function parseNumber(text: string): number | bigint | undefined {
	if (shortIntegerPattern.test(text)) return BigInt(Number(text));

	const infinity = /^([+-]?)\.(inf|Inf|INF)$/.exec(text);
	if (infinity !== null) return infinity[1] === "-" ? Number.NEGATIVE_INFINITY : Number.POSITIVE_INFINITY;
	if (/^\.(?:nan|NaN|NAN)$/.test(text)) return Number.NaN;
	if (text.startsWith(".")) return parseFiniteFloat(text);

	if (!/^[-+0-9]/.test(text)) return undefined;
	const digits = text.replaceAll("_", "");
	return parseInteger(digits) ?? parseFiniteFloat(digits);
}

/**
 * Parses an integer. Returns undefined for anything that does not fit in 64 bits, so a decimal number that is too large
 * is then read as a float.
 */
function parseInteger(text: string): bigint | undefined {
	const [, sign = "", digits = ""] = integerPattern.exec(text) ?? [];
	if (digits === "" || digits.replace(/^0[xXbBoO]?0*/, "").length > digitsMax) return undefined;

	// A leading zero means octal in YAML, but `BigInt` needs the prefix `0o`.
	const value = BigInt(/^0[0-7]/.test(digits) ? `0o${digits}` : digits);
	// As in Go, a number with a sign must fit in an int64, and one without a sign in a uint64.
	if (sign === "-") return value <= int64MagnitudeMax ? -value : undefined;
	return value <= (sign === "+" ? int64MagnitudeMax - 1n : uint64Max) ? value : undefined;
}

function parseFiniteFloat(text: string): number | undefined {
	const value = floatPattern.test(text) ? Number(text) : Number.NaN;
	return Number.isFinite(value) ? value : undefined;
}
