/**
 * Compares two keys in the order in which Go's yaml writes them: digits are compared as numbers, and letters come after
 * all other characters.
 */
export function compareYamlKeys(a: string, b: string): number {
	const [left, right] = [[...a], [...b]];
	// Find the first difference. If there is none, the shorter key comes first.
	const at = left.findIndex((rune, position) => rune !== right[position]);
	if (at === -1 || at >= right.length) return left.length - right.length;

	const [leftChar = "", rightChar = ""] = [left[at], right[at]];
	const [isLeftLetter, isRightLetter] = [/\p{L}/u.test(leftChar), /\p{L}/u.test(rightChar)];
	if (isLeftLetter !== isRightLetter) return isLeftLetter ? 1 : -1;

	if (!isLeftLetter) {
		// Compare the numbers that start here. A `0` in the middle of a number is significant, as in 100 and 12, so put a 1
		// in front of both numbers to keep it from being read as a leading zero.
		const prefix = (leftChar === "0" || rightChar === "0") && followsNonZeroDigit(left, at) ? "1" : "";
		const [leftDigits, rightDigits] = [digitsFrom(left, at), digitsFrom(right, at)];
		const difference = BigInt(`${prefix}${leftDigits}` || 0) - BigInt(`${prefix}${rightDigits}` || 0);
		if (difference !== 0n) return difference > 0n ? 1 : -1;
		if (leftDigits.length !== rightDigits.length) return leftDigits.length - rightDigits.length;
	}

	return (leftChar.codePointAt(0) ?? 0) - (rightChar.codePointAt(0) ?? 0);
}

/** Returns whether the run of digits before a position contains a non-zero digit. */
function followsNonZeroDigit(runes: readonly string[], at: number): boolean {
	let start = at;
	while (runes[start - 1] === "0") start--;
	return /^[1-9]$/.test(runes[start - 1] ?? "");
}

function digitsFrom(runes: readonly string[], at: number): string {
	let end = at;
	while (/^\d$/.test(runes[end] ?? "")) end++;
	return runes.slice(at, end).join("");
}
