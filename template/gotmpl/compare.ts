/** Implements `eq ne lt le gt ge` with Go's rules for which values can be compared. */
import { isNilValue, structFields } from "./access.ts";
import { compareTexts } from "./bytes.ts";
import { Advice } from "./error.ts";
import { plainFlags } from "./format/flags.ts";
import { formatValue, plainText } from "./format/value.ts";
import { type GoType, isSigned, isUnsigned } from "./types.ts";
import { type GoValue, kindOf, rawOf, typeOf, typeText } from "./values.ts";

/** Kinds that are compared by value. */
type ComparisonKind = "bool" | "complex" | "float" | "int" | "string" | "uint";

function basicKind(value: GoValue): ComparisonKind | undefined {
	const kind = kindOf(value);
	if (kind === "bool" || kind === "string") return kind;
	if (kind === "float64") return "float";
	if (kind === "complex128") return "complex";
	if (kind === "invalid") return undefined;
	if (isSigned(kind)) return "int";
	return isUnsigned(kind) ? "uint" : undefined;
}

/** Returns whether both kinds are integers. Signed and unsigned ones can be compared with each other. */
function areIntegers(left: ComparisonKind | undefined, right: ComparisonKind | undefined): boolean {
	return (left === "int" || left === "uint") && (right === "int" || right === "uint");
}

/**
 * Returns whether `left` equals one of `candidates`. Throws an Error if two values cannot be compared. Candidates after
 * the first match are not checked.
 */
export function equalsAny(left: GoValue, candidates: readonly GoValue[]): boolean {
	if (candidates.length === 0) throw new Error("missing argument for comparison");
	return candidates.some((right) => equals(left, right));
}

function equals(left: GoValue, right: GoValue): boolean {
	const leftKind = basicKind(left);
	const rightKind = basicKind(right);
	if (areIntegers(leftKind, rightKind)) return sameNumber(rawOf(left), rawOf(right));

	if (leftKind !== rightKind) {
		if (isAbsent(left) || isAbsent(right)) return false;
		throw incompatibleTypesError(left, right);
	}

	if (leftKind === undefined) return equalsNonBasic(left, right);
	if (leftKind !== "complex") return rawOf(left) === rawOf(right);

	const [leftReal, leftImaginary] = rawOf(left) as readonly [number, number];
	const [rightReal, rightImaginary] = rawOf(right) as readonly [number, number];
	return leftReal === rightReal && leftImaginary === rightImaginary;
}

/** Compares slices, maps, structs, pointers and nil. */
function equalsNonBasic(left: GoValue, right: GoValue): boolean {
	if (kindOf(left) !== kindOf(right) && !isAbsent(left) && !isAbsent(right)) {
		throw new Error(
			`non-comparable types ${formatForError(left)}: ${typeText(left)}, ${typeText(right)}: ${plainText(right)}`,
		);
	}

	if (isNilValue(left) || isNilValue(right)) return isNilValue(left) === isNilValue(right);
	if (!isComparable(typeOf(right))) throw new Error(`non-comparable type ${formatForError(right)}: ${typeText(right)}`);
	return identical(left, right);
}

/** A struct is comparable if all of its fields are (see "Comparison operators" in the Go specification). */
function isComparable(type: GoType | undefined): boolean {
	if (type?.kind === "struct") return [...type.fields.values()].every((field) => isComparable(field.type));
	return type?.kind !== "slice" && type?.kind !== "map" && type?.kind !== "func";
}

/** Compares structs field by field, and all other values by value or identity. */
function identical(left: GoValue, right: GoValue): boolean {
	const leftType = typeOf(left);
	const rightType = typeOf(right);
	if (leftType?.kind !== "struct" || rightType?.kind !== "struct") {
		return leftType === rightType && rawOf(left) === rawOf(right);
	}

	// Unnamed struct types with the same fields are the same type.
	if (leftType !== rightType && (leftType.named || leftType.text !== rightType.text)) return false;

	const rightFields = structFields(right);
	return structFields(left).every(([, field], i) => identical(field, rightFields[i]?.[1]));
}

function formatForError(value: GoValue): string {
	return formatValue(value, "s", plainFlags);
}

/** Returns whether `left` is less than `right`. Throws an Error if the values cannot be ordered. */
export function isLess(left: GoValue, right: GoValue): boolean {
	const leftKind = orderedKind(left);
	const rightKind = orderedKind(right);
	if (areIntegers(leftKind, rightKind)) return (rawOf(left) as number) < (rawOf(right) as number);
	if (leftKind !== rightKind) throw incompatibleTypesError(left, right);

	if (leftKind === "string") return compareTexts(rawOf(left) as string, rawOf(right) as string) < 0;
	if (leftKind === "float") return (rawOf(left) as number) < (rawOf(right) as number);
	throw new Error("invalid type for comparison");
}

function orderedKind(value: GoValue): ComparisonKind {
	const kind = basicKind(value);
	if (kind === undefined) {
		const cause = new Advice("only numbers and strings have an order; for the length of a list, use len");
		throw new Error("invalid type for comparison", { cause });
	}
	return kind;
}

/**
 * Returns whether two integers are equal. It uses `<=` and `>=` because, unlike `===`, they can compare a number with a
 * bigint.
 */
function sameNumber(left: unknown, right: unknown): boolean {
	const a = left as number | bigint;
	const b = right as number | bigint;
	return a <= b && a >= b;
}

function isAbsent(value: GoValue): boolean {
	return value === undefined || value === null;
}

function incompatibleTypesError(left: GoValue, right: GoValue): Error {
	const cause = new Advice(
		"both values need the same type; keys and Meta are strings, so quote the number, or convert them with parseInt",
	);
	return new Error(`incompatible types for comparison: ${typeText(left)} and ${typeText(right)}`, { cause });
}
