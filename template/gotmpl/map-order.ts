import { compareTexts } from "./bytes.ts";
import { isInteger } from "./types.ts";
import { type GoValue, kindOf, rawOf, typeText } from "./values.ts";

/**
 * The order of keys of different kinds, in a map whose keys can have any type. Go does not define it; this is the order
 * in consul-template 0.42. `invalid` is the kind of nil, and `integer` covers all integer kinds except uint64.
 */
const kindRanks = ["invalid", "string", "uint64", "integer", "float64", "bool"] as const;

/**
 * Compares keys in the order in which Go prints and visits the entries of a map (internal/fmtsort). Numbers sort by
 * value with NaN first, strings sort by bytes, and false comes before true.
 */
export function compareKeys(left: GoValue, right: GoValue): number {
	if (typeof left === "string" && typeof right === "string") return compareTexts(left, right);

	const leftRank = rank(left);
	const rightRank = rank(right);
	if (leftRank !== rightRank) return leftRank - rightRank;

	const a = rawOf(left);
	const b = rawOf(right);
	if (typeof a === "string" && typeof b === "string") return compareTexts(a, b);
	if (typeof a === "boolean" && typeof b === "boolean") return Number(a) - Number(b);
	if (isNumber(a) && isNumber(b)) return compareNumbers(a, b);
	return compareTexts(typeText(left), typeText(right));
}

function rank(value: GoValue): number {
	const kind = kindOf(value);
	const group = kind !== "invalid" && kind !== "uint64" && isInteger(kind) ? "integer" : kind;
	const index = (kindRanks as readonly string[]).indexOf(group);
	return index === -1 ? kindRanks.length : index;
}

function isNumber(raw: unknown): raw is number | bigint {
	return typeof raw === "number" || typeof raw === "bigint";
}

function compareNumbers(a: number | bigint, b: number | bigint): number {
	if (Number.isNaN(a)) return Number.isNaN(b) ? 0 : -1;
	if (Number.isNaN(b)) return 1;
	return a < b ? -1 : a > b ? 1 : 0;
}
