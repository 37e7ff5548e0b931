/**
 * Integers with more digits than this become `Infinity` instead of a bigint, because the time for that conversion grows
 * faster than linearly with the number of digits.
 */
const digitsMax = 1000;
/**
 * A number with up to this many digits can be computed as its digits divided by a power of ten: 12.5 is 125 / 10. Both
 * operands are exact in a double, so the result is rounded correctly.
 */
const exactDigitsMax = 15;
const exactPowers = Array.from({ length: exactDigitsMax }, (_, exponent) => Number(`1e${exponent}`));

const charCodes = { plus: 0x2b, minus: 0x2d, point: 0x2e, zero: 0x30, nine: 0x39, upperE: 0x45, lowerE: 0x65 } as const;

/** A position in a text. */
export interface Position {
	readonly text: string;
	at: number;
}

/**
 * Reads the longest JSON number at the position, or returns undefined if no number begins there. Integers beyond 2^53
 * become bigint. Short numbers are computed directly from their digits, which is faster than `Number()` and matters
 * because a body can contain a hundred thousand of them.
 */
export function readNumber(reader: Position): number | bigint | undefined {
	const { text, at: start } = reader;
	const firstDigit = text.charCodeAt(start) === charCodes.minus ? start + 1 : start;

	// In JSON, an integer part that begins with 0 has no other digits.
	const integerEnd = text.charCodeAt(firstDigit) === charCodes.zero ? firstDigit + 1 : findDigitsEnd(text, firstDigit);
	if (integerEnd === firstDigit) return undefined;

	const hasPoint = text.charCodeAt(integerEnd) === charCodes.point;
	const fractionDigits = hasPoint ? findDigitsEnd(text, integerEnd + 1) - integerEnd - 1 : 0;
	const fractionEnd = fractionDigits === 0 ? integerEnd : integerEnd + 1 + fractionDigits;
	const end = findExponentEnd(text, fractionEnd);
	reader.at = end;

	const hasExponent = end !== fractionEnd;
	const digitCount = integerEnd - firstDigit + fractionDigits;
	if (!hasExponent && digitCount <= exactDigitsMax) {
		const magnitude = digitsValue(text, firstDigit, end) / (exactPowers[fractionDigits] as number);
		return firstDigit === start ? magnitude : -magnitude;
	}

	const literal = text.slice(start, end);
	const value = Number(literal);
	const needsBigint = end === integerEnd && literal.length <= digitsMax && !Number.isSafeInteger(value);
	return needsBigint ? BigInt(literal) : value;
}

/**
 * Matches a run of digits. For long runs this is several times faster than a loop, so `findDigitsEnd` switches to it
 * after 64 digits.
 */
const digitRunPattern = /\d*/y;

/** Returns the position after the run of digits that begins at `from`. */
function findDigitsEnd(text: string, from: number): number {
	let end = from;
	while (end < text.length && text.charCodeAt(end) >= charCodes.zero && text.charCodeAt(end) <= charCodes.nine) {
		if (++end - from < 64) continue;
		digitRunPattern.lastIndex = end;
		digitRunPattern.test(text);
		return digitRunPattern.lastIndex;
	}
	return end;
}

/** Returns the end of the exponent at `from`, or `from` itself if no exponent begins there. */
function findExponentEnd(text: string, from: number): number {
	const letter = text.charCodeAt(from);
	if (letter !== charCodes.lowerE && letter !== charCodes.upperE) return from;

	const sign = text.charCodeAt(from + 1);
	const first = sign === charCodes.plus || sign === charCodes.minus ? from + 2 : from + 1;
	const end = findDigitsEnd(text, first);
	return end === first ? from : end;
}

/** Returns the integer that the digits form when the decimal point is ignored. */
function digitsValue(text: string, from: number, to: number): number {
	let value = 0;
	for (let at = from; at < to; at++) {
		const digit = text.charCodeAt(at);
		if (digit !== charCodes.point) value = 10 * value + (digit - charCodes.zero);
	}
	return value;
}
