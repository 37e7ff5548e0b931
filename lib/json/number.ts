/**
 * Longer integers are treated as infinite, because the conversion time grows faster than linearly with the number of
 * digits.
 */
const digitsMax = 1000;
/**
 * Integers with up to this many digits are exact, and so are these powers of ten, so their quotient is rounded
 * correctly.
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
 * become bigint. Short numbers are computed directly from their digits, because a body can contain a hundred thousand
 * of them.
 */
export function readNumber(reader: Position): number | bigint | undefined {
	const { text, at: start } = reader;
	const first = text.charCodeAt(start) === charCodes.minus ? start + 1 : start;
	const wholeEnd = text.charCodeAt(first) === charCodes.zero ? first + 1 : digitsEnd(text, first);
	if (wholeEnd === first) return undefined;

	const fractionDigits =
		text.charCodeAt(wholeEnd) === charCodes.point ? digitsEnd(text, wholeEnd + 1) - wholeEnd - 1 : 0;
	const fractionEnd = fractionDigits === 0 ? wholeEnd : wholeEnd + 1 + fractionDigits;
	const end = exponentEnd(text, fractionEnd);
	reader.at = end;

	if (end === fractionEnd && wholeEnd - first + fractionDigits <= exactDigitsMax) {
		const magnitude = digitsValue(text, first, end) / (exactPowers[fractionDigits] as number);
		return first === start ? magnitude : -magnitude;
	}

	const literal = text.slice(start, end);
	const value = Number(literal);
	return end === wholeEnd && literal.length <= digitsMax && !Number.isSafeInteger(value) ? BigInt(literal) : value;
}

/** Matches a run of digits. This is several times faster than a loop, but only for long runs. */
const digits = /\d*/y;

function digitsEnd(text: string, from: number): number {
	let end = from;
	while (end < text.length && text.charCodeAt(end) >= charCodes.zero && text.charCodeAt(end) <= charCodes.nine) {
		if (++end - from < 64) continue;
		digits.lastIndex = end;
		digits.test(text);
		return digits.lastIndex;
	}
	return end;
}

/** Returns the end of the exponent at `from`, or `from` itself if no exponent begins there. */
function exponentEnd(text: string, from: number): number {
	const letter = text.charCodeAt(from);
	if (letter !== charCodes.lowerE && letter !== charCodes.upperE) return from;

	const sign = text.charCodeAt(from + 1);
	const first = sign === charCodes.plus || sign === charCodes.minus ? from + 2 : from + 1;
	const end = digitsEnd(text, first);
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
