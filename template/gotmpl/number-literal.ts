import { quote } from "./format/quote.ts";
import { unquoteCharacter } from "./unquote.ts";
import { normalizeInteger } from "./values.ts";

/** The values of a number literal in each type that can represent it. The context in which it is used selects one. */
export type NumberForms = {
	/** Value as a signed 64-bit integer; a bigint only if it is not a safe integer. */
	readonly int?: number | bigint;
	/** Value as an unsigned 64-bit integer. */
	readonly uint?: number | bigint;
	readonly float?: number;
	readonly complex?: readonly [real: number, imaginary: number];
};

const intMin = -(2n ** 63n);
const intMax = 2n ** 63n - 1n;
const uintMax = 2n ** 64n - 1n;
/** Matches a plain decimal integer, which needs no bigint. Nearly all literals are of this kind. */
const plainIntegerPattern = /^(?:0|[1-9]\d{0,14})$/;

/** Reads a number or character literal; returns the reason if it is not valid. */
export function readNumber(text: string): NumberForms | { readonly reason: string } {
	if (plainIntegerPattern.test(text)) {
		const value = Number(text);
		return { int: value, uint: value, float: value };
	}

	if (text.startsWith("'")) {
		const code = unquoteCharacter(text);
		return typeof code === "number" ? { int: code, uint: code, float: code } : code;
	}

	if (text.endsWith("i")) {
		const complex = readComplex(text);
		// A complex number whose imaginary part is 0 can also be used as a real number.
		if (complex !== undefined) return { complex, ...(complex[1] === 0 ? floatForms(complex[0]) : {}) };
	}

	const integer = readInteger(text);
	const int = integer !== undefined && integer >= intMin && integer <= intMax ? integer : undefined;
	const fitsUint = integer !== undefined && !/^[+-]/.test(text) && integer <= uintMax;
	// Zero is a valid unsigned integer even if it has a sign.
	const uint = fitsUint || int === 0n ? integer : undefined;
	const integral = int ?? uint;
	if (integral !== undefined) {
		return {
			...(int === undefined ? {} : { int: normalizeInteger(int) }),
			...(uint === undefined ? {} : { uint: normalizeInteger(uint) }),
			float: Number(integral),
		};
	}

	const float = readFloat(text);
	if (float === undefined) return { reason: `illegal number syntax: ${quote(text)}` };
	// Without a point or an exponent, the literal is an integer that was too large for the types above.
	if (!/[.eEpP]/.test(text)) return { reason: `integer overflow: ${quote(text)}` };
	return floatForms(float);
}

/** Returns the forms of a float. A float without a fraction can also be used as an integer. */
function floatForms(float: number): NumberForms {
	if (!Number.isInteger(float)) return { float };
	const integer = BigInt(float);
	return {
		float,
		...(integer >= intMin && integer <= intMax ? { int: normalizeInteger(integer) } : {}),
		...(integer >= 0n && integer <= uintMax ? { uint: normalizeInteger(integer) } : {}),
	};
}

/** Reads an integer literal with any of Go's prefixes; a leading 0 means octal. */
function readInteger(text: string): bigint | undefined {
	const [, sign, body] = /^([+-]?)(.*)$/s.exec(text) ?? [];
	const digits = withoutUnderscores(body ?? "");
	if (digits === undefined || !/^(?:0[xX][\da-fA-F]+|0[oO]?[0-7]+|0[bB][01]+|0|[1-9]\d*)$/.test(digits))
		return undefined;

	const magnitude = BigInt(/^0[0-7]/.test(digits) ? `0o${digits.slice(1)}` : digits.toLowerCase());
	return sign === "-" ? -magnitude : magnitude;
}

/** Reads a decimal or hexadecimal floating-point literal that fits in a float64. */
function readFloat(text: string): number | undefined {
	const [, sign, body] = /^([+-]?)(.*)$/s.exec(text) ?? [];
	const digits = withoutUnderscores(body ?? "");
	if (digits === undefined) return undefined;

	const hex = /^0[xX]([\da-fA-F]*)(?:\.([\da-fA-F]*))?[pP]([+-]?\d+)$/.exec(digits);
	let magnitude: number;
	if (hex !== null) {
		const [, integerPart = "", fraction = "", exponent = ""] = hex;
		if (integerPart + fraction === "") return undefined;
		// The exponent is a power of two, and each hexadecimal digit of the fraction lowers it by four.
		magnitude = Number(BigInt(`0x${integerPart}${fraction}`)) * 2 ** (Number(exponent) - 4 * fraction.length);
	} else {
		if (!/^(?:\d+(?:\.\d*)?|\.\d+)(?:[eE][+-]?\d+)?$/.test(digits)) return undefined;
		magnitude = Number(digits);
	}

	if (!Number.isFinite(magnitude)) return undefined;
	return sign === "-" ? -magnitude : magnitude;
}

/** Reads `2i`, `1+2i` or `-1.5-0.5i`. */
function readComplex(text: string): readonly [number, number] | undefined {
	const body = text.slice(0, -1);
	const imaginaryOnly = readFloat(body) ?? readIntegerAsFloat(body);
	if (imaginaryOnly !== undefined) return [0, imaginaryOnly];

	// Looks for the sign between the two parts. Each one is tried, because a sign can also belong to an exponent.
	for (let at = body.length - 1; at > 0; at--) {
		const sign = body[at];
		if (sign !== "+" && sign !== "-") continue;
		const real = readFloat(body.slice(0, at));
		const imaginary = readFloat(body.slice(at));
		if (real !== undefined && imaginary !== undefined) return [real, imaginary];
	}
	return undefined;
}

function readIntegerAsFloat(text: string): number | undefined {
	const integer = readInteger(text);
	return integer === undefined ? undefined : Number(integer);
}

/**
 * Removes underscores, which are allowed only between digits and after a prefix. Returns undefined if one is misplaced.
 */
function withoutUnderscores(digits: string): string | undefined {
	if (!digits.includes("_")) return digits;
	const misplaced = /^_|_$|__|_[^\da-fA-F]|[^\da-fA-FxXoObB]_/.test(digits);
	return misplaced ? undefined : digits.replaceAll("_", "");
}
