import { goFunc, goMethod, structType } from "../../gotmpl/index.ts";
import type { FunctionFamily } from "../context.ts";

/** A version in the format of Semantic Versioning 2.0.0; missing minor and patch numbers are 0. */
interface Version {
	readonly numbers: readonly [number, number, number];
	/**
	 * How many of the three numbers the text contained: 2 for `1.4`. In a constraint, the missing ones act as wildcards.
	 */
	readonly precision: number;
	readonly prerelease: string;
	readonly metadata: string;
	readonly original: string;
}

const versionType = structType(
	"semver.Version",
	{},
	{
		Major: goMethod("func() uint64", ({ numbers }: Version) => numbers[0]),
		Minor: goMethod("func() uint64", ({ numbers }: Version) => numbers[1]),
		Patch: goMethod("func() uint64", ({ numbers }: Version) => numbers[2]),
		Prerelease: goMethod("func() string", ({ prerelease }: Version) => prerelease),
		Metadata: goMethod("func() string", ({ metadata }: Version) => metadata),
		Original: goMethod("func() string", ({ original }: Version) => original),
		String: goMethod("func() string", formatVersion),
		MarshalJSON: goMethod("func() string", (version: Version) => JSON.stringify(formatVersion(version))),
	},
);

/** Functions for versions and constraints. */
export const sprigSemverFunctions: FunctionFamily = {
	semver: goFunc("func(string) (*semver.Version, error)", parseVersion, { "semver.Version": versionType }),
	semverCompare: goFunc("func(string, string) (bool, error)", (constraint: string, version: string) =>
		satisfies(parseVersion(version), constraint),
	),
};

const versionPattern = /^v?(\d+)(?:\.(\d+))?(?:\.(\d+))?(?:-([0-9A-Za-z.-]+))?(?:\+([0-9A-Za-z.-]+))?$/;

function parseVersion(text: string): Version {
	const match = versionPattern.exec(text);
	if (match === null) throw new Error("Invalid Semantic Version");

	const [, major, minor, patch, prerelease = "", metadata = ""] = match;
	return {
		numbers: [Number(major), Number(minor ?? 0), Number(patch ?? 0)],
		precision: [major, minor, patch].filter((number) => number !== undefined).length,
		prerelease,
		metadata,
		original: text,
	};
}

function formatVersion({ numbers, prerelease, metadata }: Version): string {
	return numbers.join(".") + (prerelease === "" ? "" : `-${prerelease}`) + (metadata === "" ? "" : `+${metadata}`);
}

/** Compares versions by precedence (semver.org, section 11). Build metadata is ignored. */
function compareVersions(a: Version, b: Version): number {
	for (const at of [0, 1, 2] as const) if (a.numbers[at] !== b.numbers[at]) return a.numbers[at] - b.numbers[at];

	if (a.prerelease === b.prerelease) return 0;
	if (a.prerelease === "") return 1;
	if (b.prerelease === "") return -1;
	return comparePrereleases(a.prerelease.split("."), b.prerelease.split("."));
}

function comparePrereleases(a: readonly string[], b: readonly string[]): number {
	for (let at = 0; at < Math.max(a.length, b.length); at++) {
		const left = a[at];
		const right = b[at];
		if (left === undefined) return -1;
		if (right === undefined) return 1;
		if (left === right) continue;

		// Numeric identifiers are compared as numbers, and come before all others.
		const isLeftNumeric = /^\d+$/.test(left);
		const isRightNumeric = /^\d+$/.test(right);
		if (isLeftNumeric && isRightNumeric) return Number(left) - Number(right);
		if (isLeftNumeric !== isRightNumeric) return isLeftNumeric ? -1 : 1;
		return left < right ? -1 : 1;
	}
	return 0;
}

/**
 * Returns whether a version satisfies a constraint such as `^1.2 || >=3, <4`, `~1.2.3`, `1.x` or `1.2 - 2.3.4`. The
 * version must satisfy every part of at least one alternative.
 */
function satisfies(version: Version, constraint: string): boolean {
	return constraint.split("||").some((alternative) => {
		const range = /^\s*(\S+)\s+-\s+(\S+)\s*$/.exec(alternative);
		const text = range === null ? alternative : `>=${range[1]} <=${range[2]}`;
		// Spaces separate the parts, so any between an operator and its version are removed first.
		const parts = text
			.replace(/(?<![<>=!~^])([<>=!~^]+)\s+/g, "$1")
			.split(/[\s,]+/)
			.filter((part) => part !== "");

		if (parts.length === 0) throw new Error(`improper constraint: ${constraint}`);
		return parts.every((part) => satisfiesPart(version, part, constraint));
	});
}

/** Splits a comparison into its optional operator and its version. */
const comparisonPattern = /^(==|!=|>=|=>|<=|=<|~>|=|>|<|~|\^)?v?(.*)$/;
/** Matches the wildcards at the end of a version, such as `.x.x` in `1.x.x`. */
const trailingWildcardsPattern = /(?:^|\.)[xX*](?:\.[xX*])*$/;

/**
 * Returns whether a version satisfies one comparison, such as `>=1.2`. The complete `constraint` is only used in
 * errors.
 */
function satisfiesPart(version: Version, part: string, constraint: string): boolean {
	const [, operator = "", operand = ""] = comparisonPattern.exec(part) ?? [];
	const withoutWildcards = operand.replace(trailingWildcardsPattern, "");
	const isOnlyWildcards = withoutWildcards === "" && operand !== "";
	if (isOnlyWildcards) return version.prerelease === "" && operator !== "!=";

	let bound: Version;
	try {
		bound = parseVersion(withoutWildcards);
	} catch {
		throw new Error(`improper constraint: ${constraint}`);
	}

	// A pre-release satisfies only constraints that contain a pre-release.
	if (version.prerelease !== "" && bound.prerelease === "") return false;
	return applyOperator(version, operator, bound);
}

/** Returns whether `VERSION OPERATOR BOUND` is true, as in `1.2.5 >= 1.2`. */
function applyOperator(version: Version, operator: string, bound: Version): boolean {
	const order = compareVersions(version, bound);
	const sharesLeadingNumbers = (count: number) =>
		bound.numbers.slice(0, count).every((number, at) => version.numbers[at] === number);
	// A partial version such as `1.2` stands for all versions from 1.2.0 up to, but not including, 1.3.0.
	const isPartial = bound.precision < 3;

	switch (operator) {
		case ">":
			return isPartial ? order > 0 && !sharesLeadingNumbers(bound.precision) : order > 0;
		case "<":
			return order < 0;
		case ">=":
		case "=>":
			return order >= 0;
		case "<=":
		case "=<":
			return order <= 0 || (isPartial && sharesLeadingNumbers(bound.precision));
		case "!=":
			return isPartial ? !sharesLeadingNumbers(bound.precision) : order !== 0;
		case "~":
		case "~>":
			return order >= 0 && sharesLeadingNumbers(Math.min(2, bound.precision));
		case "^":
			return order >= 0 && sharesLeadingNumbers(caretFixedCount(bound));
		default: // =, == or no operator
			return isPartial ? order >= 0 && sharesLeadingNumbers(bound.precision) : order === 0;
	}
}

/** Returns how many leading numbers must be equal for `^`: all of them up to and including the first nonzero one. */
function caretFixedCount({ numbers, precision }: Version): number {
	if (numbers[0] > 0 || precision === 1) return 1;
	return numbers[1] > 0 || precision === 2 ? 2 : 3;
}
