/**
 * Compares two keys in the order in which Go's yaml writes them: digits are compared as numbers, and letters come after
 * all other characters.
 */
export function compareYamlKeys(left: string, right: string): number {
	// Find the first difference. If there is none, the shorter key comes first.
	let at = 0;
	while (at < left.length && left.codePointAt(at) === right.codePointAt(at)) at++;
	const leftCode = left.codePointAt(at);
	const rightCode = right.codePointAt(at);
	if (leftCode === undefined || rightCode === undefined) return left.length - right.length;

	const isLeftLetter = isLetter(leftCode);
	const isRightLetter = isLetter(rightCode);
	if (isLeftLetter !== isRightLetter) return isLeftLetter ? 1 : -1;

	if (!isLeftLetter) {
		// Compare the numbers that start here. A `0` in the middle of a number is significant, as in 100 and 12, so put a 1
		// in front of both numbers to keep it from being read as a leading zero.
		const prefix = (left[at] === "0" || right[at] === "0") && followsNonZeroDigit(left, at) ? "1" : "";
		const [leftDigits, rightDigits] = [digitsFrom(left, at), digitsFrom(right, at)];
		const difference = BigInt(`${prefix}${leftDigits}` || 0) - BigInt(`${prefix}${rightDigits}` || 0);
		if (difference !== 0n) return difference > 0n ? 1 : -1;
		if (leftDigits.length !== rightDigits.length) return leftDigits.length - rightDigits.length;
	}

	return leftCode - rightCode;
}

function isLetter(code: number): boolean {
	return (code >= 0x61 && code <= 0x7a) || /\p{L}/u.test(String.fromCodePoint(code));
}

/** Returns whether the run of digits before a position contains a non-zero digit. */
function followsNonZeroDigit(text: string, at: number): boolean {
	let start = at;
	while (text[start - 1] === "0") start--;
	return /^[1-9]$/.test(text[start - 1] ?? "");
}

function digitsFrom(text: string, at: number): string {
	return /^\d*/.exec(text.slice(at))?.[0] ?? "";
}
