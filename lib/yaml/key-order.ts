/**
 * Compares two keys in the order in which Go's yaml writes them: digits are compared as numbers, and letters come after
 * all other characters.
 */
export function compareYamlKeys(a: string, b: string): number {
	const [left, right] = [[...a], [...b]];
	const at = left.findIndex((rune, position) => rune !== right[position]);
	if (at === -1 || at >= right.length) return left.length - right.length;

	const [one = "", other = ""] = [left[at], right[at]];
	const letters = [/\p{L}/u.test(one), /\p{L}/u.test(other)] as const;
	if (letters[0] !== letters[1]) return letters[0] ? 1 : -1;
	if (!letters[0]) {
		// A `0` after other digits is part of the same number: `10` follows `1a`.
		const prefix = (one === "0" || other === "0") && followsDigit(left, at) ? "1" : "";
		const runs = [digitsFrom(left, at), digitsFrom(right, at)] as const;
		const difference = BigInt(`${prefix}${runs[0]}` || 0) - BigInt(`${prefix}${runs[1]}` || 0);
		if (difference !== 0n) return difference > 0n ? 1 : -1;
		if (runs[0].length !== runs[1].length) return runs[0].length - runs[1].length;
	}

	return (one.codePointAt(0) ?? 0) - (other.codePointAt(0) ?? 0);
}

/** Returns whether the run of digits before a position contains a non-zero digit. */
function followsDigit(runes: readonly string[], at: number): boolean {
	let start = at;
	while (runes[start - 1] === "0") start--;
	return /^[1-9]$/.test(runes[start - 1] ?? "");
}

function digitsFrom(runes: readonly string[], at: number): string {
	let end = at;
	while (/^\d$/.test(runes[end] ?? "")) end++;
	return runes.slice(at, end).join("");
}
