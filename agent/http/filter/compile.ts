import type { RE2JS } from "re2js";
import { DiscoError, errorMessage } from "../../../lib/errors.ts";
import type { Encodable } from "../../../lib/json/index.ts";
import { compileRe2, matchingWork, newRe2Budget, type Re2Budget } from "../../../lib/text/re2.ts";
import type { Selectors, SelectorType } from "../../structs/index.ts";
import type { Expression, Match } from "./syntax.ts";
import { FilterWork } from "./work.ts";

/**
 * Tests whether a record passes a filter. Fails with `FILTER_INVALID` if the test takes too long, after which the
 * predicate must not be used again.
 */
export type Predicate = (value: Encodable) => boolean;

/** The limits that all parts of an expression share. */
interface Limits {
	/** Limits the cost of compiling regular expressions. */
	readonly budget: Re2Budget;
	/** Limits the time for testing one record. */
	readonly work: FilterWork;
}

/**
 * Compiles an expression for records with these fields. Fails with `FILTER_INVALID` for an unknown selector, an
 * operator that the field does not support, or a value that does not match the field's type.
 */
export function compileFilter(expression: Expression, fields: Selectors): Predicate {
	const work = new FilterWork();
	const test = compile(expression, fields, { budget: newRe2Budget(), work });
	return (value) => work.run(test, value);
}

function compile(expression: Expression, fields: Selectors, limits: Limits): Predicate {
	switch (expression.kind) {
		case "and":
		case "or": {
			const left = compile(expression.left, fields, limits);
			const right = compile(expression.right, fields, limits);
			return expression.kind === "or" ? (value) => left(value) || right(value) : (value) => left(value) && right(value);
		}
		case "not": {
			const operand = compile(expression.operand, fields, limits);
			return (value) => !operand(value);
		}
		case "match": {
			const type = resolveSelectorType({ fields }, expression.selector);
			if (type === undefined) throw invalidFilter(`Selector "${expression.selector.join(".")}" is not valid`);
			const test = compileMatch(expression, type, limits);
			return followSelector({ fields }, 0, { match: expression, test, work: limits.work });
		}
	}
}

/** The cost of looking up a field, in the unit that `FilterWork` counts (comparisons). */
const lookupWork = 16;

/** The fixed cost of starting a regular expression match. */
const regexStartWork = 32;

interface Selection {
	readonly match: Match;
	/** Called with the field that the selector resolves to. */
	readonly test: FieldTest;
	readonly work: FilterWork;
}

/**
 * Returns a test that walks a value along the selector, starting at its part with index `at`, and tests the field at
 * the end.
 *
 * A list passes if any of its elements does, even for `!=`. A missing map key counts as empty and as different from
 * every value, and it passes both `matches` and `not matches` (as observed in Consul).
 */
function followSelector(type: SelectorType, at: number, selection: Selection): FieldTest {
	const { match, test, work } = selection;
	const name = match.selector[at];

	if (name === undefined || typeof type !== "object") {
		return (value) => {
			work.spend(lookupWork * (at + 1));
			return test(value);
		};
	}

	if ("list" in type) {
		const passes = followSelector(type.list, at, selection);
		return (value) => {
			work.spend(lookupWork);
			return Array.isArray(value) && value.some(passes);
		};
	}

	if ("fields" in type) {
		const passes = followSelector(type.fields[name] ?? "string", at + 1, selection);
		return (value) => passes(getField(value, name));
	}

	const passes = followSelector(type.map, at + 1, selection);
	const isEmptyTest = match.operator === "empty";
	const passesIfAbsent = match.operator === "matches" || isEmptyTest !== match.negated;
	return (value) => {
		work.spend(lookupWork);
		return value instanceof Map && value.has(name) ? passes(value.get(name)) : passesIfAbsent;
	};
}

function getField(value: Encodable | undefined, name: string): Encodable | undefined {
	if (typeof value !== "object" || value === null) return undefined;
	return (value as Readonly<Record<string, Encodable | undefined>>)[name];
}

/** Tests a field's value, which is undefined if the response omits an empty field. */
type FieldTest = (field: Encodable | undefined) => boolean;

function compileMatch(match: Match, type: SelectorType, { budget, work }: Limits): FieldTest {
	const { operator, negated, value = "" } = match;
	if (operator !== "matches") {
		const test = compileComparison(match, operator, type);
		return (field) => {
			if (operator === "in") work.spend(searchWork(field));
			return test(field) !== negated;
		};
	}

	if (type !== "string") throw invalidOperatorError(match);
	const pattern = compileRegex(value, budget);
	return (field) => {
		work.spend(regexStartWork + matchingWork(pattern, fieldText(field)));
		return pattern.matcher(fieldText(field)).find() !== negated;
	};
}

/** Returns the cost of searching for a value in a string or a list. */
function searchWork(field: Encodable | undefined): number {
	return typeof field === "string" || Array.isArray(field) ? field.length / 4 : 0;
}

function compileComparison(
	match: Match,
	operator: Exclude<Match["operator"], "matches">,
	type: SelectorType,
): FieldTest {
	const { value = "" } = match;
	switch (operator) {
		case "equal":
			return compileEquality(match, type, value);
		case "in":
			if (type === "string") return (field) => fieldText(field).includes(value);
			if (typeof type === "object" && "list" in type && type.list === "string") {
				return (field) => Array.isArray(field) && field.includes(value);
			}
			if (typeof type === "object" && "map" in type) return (field) => field instanceof Map && field.has(value);
			throw invalidOperatorError(match);
		case "empty":
			if (typeof type !== "object" || "fields" in type) throw invalidOperatorError(match);
			return (field) => collectionSize(field) === 0;
	}
}

function compileEquality(match: Match, type: SelectorType, value: string): FieldTest {
	const coercionError = (what: string) =>
		invalidFilter(
			`Failed to coerce value ${JSON.stringify(value)} for selector "${match.selector.join(".")}": expected ${what}`,
		);

	switch (type) {
		case "string":
			return (field) => fieldText(field) === value;
		case "int": {
			const expected = parseInteger(value);
			if (expected === undefined) throw coercionError("a whole number");
			// Some responses omit a port of 0.
			return (field) => Number(field ?? 0) === expected;
		}
		case "bool": {
			if (!/^(?:1|t|T|TRUE|true|True|0|f|F|FALSE|false|False)$/.test(value)) throw coercionError("true or false");
			const expected = /^[1tT]/.test(value);
			return (field) => (field ?? false) === expected;
		}
		default:
			throw invalidOperatorError(match);
	}
}

function compileRegex(pattern: string, budget: Re2Budget): RE2JS {
	try {
		return compileRe2(pattern, budget);
	} catch (error) {
		throw invalidFilter(`Failed to compile regular expression ${JSON.stringify(pattern)}: ${errorMessage(error)}`);
	}
}

/** Returns the type of the field that a selector refers to, or undefined if there is no such field. */
function resolveSelectorType(type: SelectorType, selector: readonly string[], at = 0): SelectorType | undefined {
	const name = selector[at];
	if (name === undefined) return type;
	if (typeof type !== "object") return undefined;
	// A list uses up no part of the selector, because the next part refers to a field of its elements.
	if ("list" in type) return type.list === "string" ? undefined : resolveSelectorType(type.list, selector, at);

	if ("map" in type) return resolveSelectorType(type.map, selector, at + 1);

	const next = Object.hasOwn(type.fields, name) ? type.fields[name] : undefined;
	return next === undefined ? undefined : resolveSelectorType(next, selector, at + 1);
}

/** Returns a field's string value. Responses may omit empty strings. */
function fieldText(field: Encodable | undefined): string {
	return typeof field === "string" ? field : "";
}

/**
 * Parses an integer like Go, which also accepts hexadecimal, binary and octal. Returns undefined for invalid input and
 * for numbers that need more than 64 bits. For an integer that a `number` cannot represent exactly, returns NaN, so
 * that it equals no field.
 */
function parseInteger(text: string): number | undefined {
	// Fast path for short decimal numbers.
	if (/^[1-9]\d{0,14}$/.test(text)) return Number(text);

	const [, sign = "", digits = ""] = /^([+-]?)(0[xX][0-9a-fA-F]+|0[bB][01]+|0[oO]?[0-7]+|0|[1-9]\d*)$/.exec(text) ?? [];
	if (digits === "") return undefined;

	// Go writes octal as `017` or `0o17`, but `BigInt` needs the second form.
	const value = BigInt(digits.replace(/^0[oO]?(?=[0-7])/, "0o"));
	const signed = sign === "-" ? -value : value;
	if (BigInt.asIntN(64, signed) !== signed) return undefined;
	return BigInt(Number(signed)) === signed ? Number(signed) : Number.NaN;
}

function collectionSize(field: Encodable | undefined): number {
	if (Array.isArray(field)) return field.length;
	return field instanceof Map ? field.size : 0;
}

const operatorNames = { equal: "Equal", in: "In", empty: "Is Empty", matches: "Matches" } as const;

function invalidOperatorError(match: Match): DiscoError {
	const name = operatorNames[match.operator];
	return invalidFilter(`Invalid match operator "${name}" for selector "${match.selector.join(".")}"`);
}

function invalidFilter(message: string): DiscoError {
	return new DiscoError("FILTER_INVALID", message);
}
