import { type GoValue, goFloat, goMethod, namedType, normalizeInteger, stringType, Typed } from "../gotmpl/index.ts";

/**
 * Formats a float like Go's `strconv.FormatFloat(value, 'g', -1, 64)`. Exponent notation is used if the decimal
 * exponent is below -4 or at least `exponentFrom` (21 in Go).
 */
export function formatGoFloat(value: number, exponentFrom: number): string {
	if (Number.isNaN(value)) return "NaN";
	if (!Number.isFinite(value)) return value > 0 ? "+Inf" : "-Inf";
	if (value === 0) return Object.is(value, -0) ? "-0" : "0";

	const [mantissa = "", exponentText = "0"] = value.toExponential().split("e");
	const exponent = Number(exponentText);
	if (exponent < -4 || exponent >= exponentFrom) {
		return `${mantissa}e${exponent < 0 ? "-" : "+"}${String(Math.abs(exponent)).padStart(2, "0")}`;
	}
	return formatPlainDecimal(value);
}

/** Formats a float without an exponent, however long the result is. */
export function formatPlainDecimal(value: number): string {
	const text = String(value);
	const match = /^(-?)(\d+)(?:\.(\d+))?e([+-]\d+)$/.exec(text);
	if (match === null) return text;

	const [, sign = "", integerPart = "", fraction = "", exponentText = "0"] = match;
	const exponent = Number(exponentText);
	const digits = integerPart + fraction;
	const decimalPointAt = integerPart.length + exponent;

	if (decimalPointAt <= 0) return `${sign}0.${"0".repeat(-decimalPointAt)}${digits}`;
	return decimalPointAt >= digits.length
		? sign + digits.padEnd(decimalPointAt, "0")
		: `${sign}${digits.slice(0, decimalPointAt)}.${digits.slice(decimalPointAt)}`;
}

/** Parses a decimal integer. Returns undefined if the text is not an integer or does not fit in an int64. */
function tryParseInt64(text: string): number | bigint | undefined {
	return /^-?\d+$/.test(text) && BigInt.asIntN(64, BigInt(text)) === BigInt(text)
		? normalizeInteger(BigInt(text))
		: undefined;
}

/**
 * Go's `json.Number`, which is the type of the numbers in secrets. It stores a number as its original text, so no
 * precision is lost.
 */
export const jsonNumberType = namedType("json.Number", stringType, {
	String: goMethod("func() string", (text: string) => text),
	MarshalJSON: goMethod("func() string", (text: string) => text),
	Float64: goMethod("func() (float64, error)", Number),
	Int64: goMethod("func() (int64, error)", (text: string) => {
		const number = tryParseInt64(text);
		if (number === undefined) throw new Error(`strconv.ParseInt: parsing "${text}": invalid syntax`);
		return number;
	}),
});

/** Converts a `json.Number` to an int or a float64, for output as YAML or TOML. Other values are returned unchanged. */
export function withoutJsonNumber(value: GoValue): GoValue {
	if (!(value instanceof Typed) || value.type !== jsonNumberType) return value;
	return tryParseInt64(value.raw as string) ?? goFloat(Number(value.raw));
}
