/** The float verbs of Go's fmt (`%e %f %g %b %x`), without flags and width. */
export type FloatVerb = "e" | "f" | "g" | "b" | "x";

/**
 * Formats a float64 as Go's strconv does. Without a `precision`, it uses the fewest digits that identify the number.
 *
 * The digits are computed with bigints, because Go rounds the exact value half to even and `toFixed` does not.
 */
export function formatFloat(value: number, verb: FloatVerb, precision: number | undefined): string {
	if (Number.isNaN(value)) return "NaN";
	if (!Number.isFinite(value)) return value > 0 ? "+Inf" : "-Inf";

	const sign = value < 0 || Object.is(value, -0) ? "-" : "";
	const magnitude = Math.abs(value);
	if (verb === "b") return sign + formatBinary(magnitude);
	if (verb === "x") return sign + formatHex(magnitude, precision);
	return sign + formatDecimal(magnitude, verb, precision);
}

/**
 * A decimal number with the value 0.DIGITS * 10^point; for example, 12.5 is `{ digits: "125", point: 2 }`. `digits` has
 * no trailing zeros, and is empty for 0.
 */
type Decimal = { readonly digits: string; readonly point: number };

function formatDecimal(magnitude: number, verb: "e" | "f" | "g", precision: number | undefined): string {
	if (precision === undefined) {
		// In this range, JavaScript produces the same digits as Go and uses no exponent either.
		if (verb !== "e" && magnitude >= 1e-4 && magnitude < 1e6) return String(magnitude);

		const decimal = shortestDecimal(magnitude);
		const count = decimal.digits.length;
		if (verb === "f") return formatFixed(decimal, Math.max(count - decimal.point, 0));
		if (verb === "e") return formatExponential(decimal, Math.max(count - 1, 0));

		// As in strconv, the shortest form chooses between the two notations as if the precision were 6.
		const exponent = decimal.point - 1;
		if (count > 0 && (exponent < -4 || exponent >= 6)) return formatExponential(decimal, count - 1);
		return formatFixed(decimal, Math.max(count - decimal.point, 0));
	}

	const allDigits = exactDecimal(magnitude);
	if (verb === "f") return formatFixed(roundDigits(allDigits, allDigits.point + precision), precision);
	if (verb === "e") return formatExponential(roundDigits(allDigits, precision + 1), precision);

	// For `g`, the precision counts significant digits.
	const significantDigits = precision === 0 ? 1 : precision;
	const decimal = roundDigits(allDigits, significantDigits);
	const count = decimal.digits.length;
	// As in strconv, exponential notation is used from this exponent on.
	const exponentialFrom = significantDigits > count && count >= decimal.point ? count : significantDigits;

	const exponent = decimal.point - 1;
	if (count > 0 && (exponent < -4 || exponent >= exponentialFrom))
		return formatExponential(decimal, Math.min(significantDigits, count) - 1);
	return formatFixed(decimal, Math.max(count - decimal.point, 0));
}

function formatFixed(decimal: Decimal, fractionLength: number): string {
	const { digits, point } = decimal;
	const integerPart = point > 0 ? digits.slice(0, point).padEnd(point, "0") : "0";
	if (fractionLength === 0) return integerPart;

	const fraction = point > 0 ? digits.slice(point) : "0".repeat(-point) + digits;
	return `${integerPart}.${fraction.slice(0, fractionLength).padEnd(fractionLength, "0")}`;
}

function formatExponential(decimal: Decimal, fractionLength: number): string {
	const { digits, point } = decimal;
	const fraction = fractionLength > 0 ? `.${digits.slice(1).padEnd(fractionLength, "0")}` : "";
	return `${digits[0] ?? "0"}${fraction}e${formatExponent(digits === "" ? 0 : point - 1)}`;
}

function formatExponent(exponent: number): string {
	return `${exponent < 0 ? "-" : "+"}${String(Math.abs(exponent)).padStart(2, "0")}`;
}

/** Returns the shortest digits that identify the number. ECMAScript's Number::toString chooses the same ones as Go. */
function shortestDecimal(magnitude: number): Decimal {
	if (magnitude === 0) return { digits: "", point: 0 };
	const [mantissa = "", exponent = "0"] = magnitude.toExponential().split("e");
	return { digits: mantissa.replace(".", ""), point: Number(exponent) + 1 };
}

/** Returns all decimal digits of the number; every float64 has finitely many. */
function exactDecimal(magnitude: number): Decimal {
	const { mantissa, exponent } = decompose(magnitude);
	if (mantissa === 0n) return { digits: "", point: 0 };

	// Dividing by 2^n is the same as multiplying by 5^n and moving the decimal point n places to the left.
	const allDigits = exponent >= 0 ? String(mantissa << BigInt(exponent)) : String(mantissa * 5n ** BigInt(-exponent));
	return { digits: trimZeros(allDigits), point: exponent >= 0 ? allDigits.length : allDigits.length + exponent };
}

/** Returns the first `count` digits, rounded half to even. */
function roundDigits(decimal: Decimal, count: number): Decimal {
	const { digits, point } = decimal;
	if (count >= digits.length) return decimal;
	if (count < 0) return { digits: "", point: 0 };

	const leading = digits.slice(0, count);
	const rest = digits.slice(count);
	// There are no trailing zeros, so `rest` is exactly half if it is "5", and more than half if it sorts after "5".
	const roundsUp = rest > "5" || (rest === "5" && Number(leading.at(-1) ?? "0") % 2 === 1);
	if (!roundsUp) return { digits: trimZeros(leading), point: trimZeros(leading) === "" ? 0 : point };

	const incremented = String(BigInt(leading === "" ? "0" : leading) + 1n).padStart(count, "0");
	// A carry, as from 99 to 100, adds a digit and moves the point.
	return { digits: trimZeros(incremented), point: point + (incremented.length - count) };
}

function trimZeros(digits: string): string {
	let end = digits.length;
	while (digits[end - 1] === "0") end--;
	return digits.slice(0, end);
}

/** Returns the number as mantissa * 2^exponent with a mantissa below 2^53 (IEEE 754, binary64). */
function decompose(magnitude: number): { readonly mantissa: bigint; readonly exponent: number } {
	const view = new DataView(new ArrayBuffer(8));
	view.setFloat64(0, magnitude);
	const bits = view.getBigUint64(0);

	const exponent = Number(bits >> 52n);
	const fraction = bits & ((1n << 52n) - 1n);
	// An exponent field of 0 marks a subnormal number, which has no implicit leading 1.
	if (exponent === 0) return { mantissa: fraction, exponent: -1074 };
	return { mantissa: fraction | (1n << 52n), exponent: exponent - 1075 };
}

/** Formats a number for `%b`: `7318349394477056p-51`. */
function formatBinary(magnitude: number): string {
	const { mantissa, exponent } = decompose(magnitude);
	return `${mantissa}p${exponent < 0 ? "" : "+"}${exponent}`;
}

/** Formats a number for `%x`: `0x1.ap+01`. */
function formatHex(magnitude: number, precision: number | undefined): string {
	let { mantissa, exponent } = decompose(magnitude);
	if (mantissa === 0n) return `0x0${precision === undefined || precision === 0 ? "" : `.${"0".repeat(precision)}`}p+00`;

	// Normalizes a subnormal number, so that the mantissa starts with a 1.
	while (mantissa < 1n << 52n) {
		mantissa <<= 1n;
		exponent--;
	}

	// Thirteen hex digits follow the leading 1. For a lower precision, the mantissa is rounded half to even.
	if (precision !== undefined && precision < 13) {
		const droppedBits = BigInt(4 * (13 - precision));
		const half = 1n << (droppedBits - 1n);
		const rest = mantissa & ((1n << droppedBits) - 1n);
		mantissa >>= droppedBits;
		if (rest > half || (rest === half && mantissa % 2n === 1n)) mantissa++;
		mantissa <<= droppedBits;
		// Rounding up may have carried into a new leading bit.
		if (mantissa >= 1n << 53n) {
			mantissa >>= 1n;
			exponent++;
		}
	}

	const digits = mantissa.toString(16).slice(1);
	const fraction = precision === undefined ? trimZeros(digits) : digits.slice(0, precision).padEnd(precision, "0");
	return `0x1${fraction === "" ? "" : `.${fraction}`}p${formatExponent(exponent + 52)}`;
}
