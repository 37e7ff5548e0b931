import { randomInt } from "node:crypto";
import { type GoValue, goFunc } from "../../gotmpl/index.ts";
import type { FunctionFamily } from "../context.ts";
import { stringValue } from "../values.ts";
import { countValue, floatValue, int64Value, textValue } from "./convert.ts";

/** Wraps a value around to 64 bits, as Go does on overflow. Returns a number if the result is a safe integer. */
const wrapInt64 = (value: bigint) => {
	const wrapped = BigInt.asIntN(64, value);
	return Number.isSafeInteger(Number(wrapped)) ? Number(wrapped) : wrapped;
};

/** Returns a template function that converts its arguments to int64 and combines them from left to right. */
const fold = (signature: string, combine: (a: bigint, b: bigint) => bigint) =>
	goFunc(signature, (...values: GoValue[]) => wrapInt64(values.map(int64Value).reduce(combine)));

/** Like `fold`, but for floats. */
const foldFloat = (signature: string, combine: (a: number, b: number) => number) =>
	goFunc(signature, (...values: GoValue[]) => roundDecimal(values.map(floatValue).reduce((a, b) => combine(a, b))));

/** Rounds to 15 significant digits, so that 0.1 + 0.2 is 0.3 as in sprig, which uses decimal arithmetic. */
function roundDecimal(value: number): number {
	return Number.isFinite(value) ? Number(value.toPrecision(15)) : value;
}

function nonZero(value: bigint): bigint {
	if (value === 0n) throw new Error("runtime error: integer divide by zero");
	return value;
}

const maximum = fold("func(any, ...any) int64", (a, b) => (a > b ? a : b));

/** Math functions. They accept anything that looks like a number. */
export const sprigMathFunctions: FunctionFamily = {
	atoi: goFunc("func(string) int", (text: string) => (/^[+-]?\d+$/.test(text) ? Number(text) : 0)),
	int: goFunc("func(any) int", (value: GoValue) => wrapInt64(int64Value(value))),
	int64: goFunc("func(any) int64", (value: GoValue) => wrapInt64(int64Value(value))),
	float64: goFunc("func(any) float64", floatValue),
	toDecimal: goFunc("func(any) int64", (value: GoValue) => {
		const text = stringValue(value) ?? textValue(value);
		return /^[+-]?[0-7]+$/.test(text) ? Number.parseInt(text, 8) : 0;
	}),

	add: goFunc("func(...any) int64", (...values: GoValue[]) =>
		wrapInt64(values.map(int64Value).reduce((a, b) => a + b, 0n)),
	),
	add1: goFunc("func(any) int64", (value: GoValue) => wrapInt64(int64Value(value) + 1n)),
	sub: fold("func(any, any) int64", (a, b) => a - b),
	mul: fold("func(any, ...any) int64", (a, b) => a * b),
	div: fold("func(any, any) int64", (a, b) => a / nonZero(b)),
	mod: fold("func(any, any) int64", (a, b) => a % nonZero(b)),
	max: maximum,
	biggest: maximum,
	min: fold("func(any, ...any) int64", (a, b) => (a < b ? a : b)),

	add1f: goFunc("func(any) float64", (value: GoValue) => roundDecimal(floatValue(value) + 1)),
	addf: goFunc("func(...any) float64", (...values: GoValue[]) =>
		roundDecimal(values.map(floatValue).reduce((a, b) => a + b, 0)),
	),
	subf: foldFloat("func(any, ...any) float64", (a, b) => a - b),
	mulf: foldFloat("func(any, ...any) float64", (a, b) => a * b),
	divf: foldFloat("func(any, ...any) float64", (a, b) => {
		if (b === 0) throw new Error("decimal division by 0");
		return a / b;
	}),
	maxf: foldFloat("func(any, ...any) float64", Math.max),
	minf: foldFloat("func(any, ...any) float64", Math.min),

	ceil: goFunc("func(any) float64", (value: GoValue) => Math.ceil(floatValue(value))),
	floor: goFunc("func(any) float64", (value: GoValue) => Math.floor(floatValue(value))),
	round: goFunc("func(any, int, ...float64) float64", (value: GoValue, places: number, ...thresholds: number[]) => {
		const roundUpFrom = thresholds[0] ?? 0.5;
		const scaled = 10 ** places * floatValue(value);
		const truncated = Math.trunc(scaled);
		const fraction = roundDecimal(scaled - truncated);
		return (fraction >= roundUpFrom ? Math.ceil(scaled) : Math.floor(scaled)) / 10 ** places;
	}),

	randInt: goFunc("func(int, int) int", (from: number, to: number) => {
		if (to <= from) throw new Error("invalid argument to Intn");
		return randomInt(from, to);
	}),
	until: goFunc("func(int) []int", (count: number) => numberRange(0, count, count < 0 ? -1 : 1)),
	untilStep: goFunc("func(int, int, int) []int", numberRange),
	seq: goFunc("func(...int) string", (...bounds: number[]) => sequence(bounds).join(" ")),
};

/** Maximum length of the lists that `until` and `seq` return. */
const rangeLengthMax = 10_000_000;

function numberRange(start: number, stop: number, step: number): number[] {
	if (step === 0 || (stop - start) / step <= 0) return [];
	if ((stop - start) / step > rangeLengthMax)
		throw new Error(`the list is too long: the limit is ${rangeLengthMax} numbers`);

	const numbers: number[] = [];
	for (let value = start; step > 0 ? value < stop : value > stop; value += step) numbers.push(value);
	return numbers;
}

/**
 * Returns the numbers that the Unix `seq` command prints for the arguments `TO`, `FROM TO` or `FROM STEP TO`. The end
 * is included.
 */
function sequence(bounds: readonly number[]): number[] {
	const [first = 0, second = 0, third = 0] = bounds.map(countValue);
	const upTo = (from: number, to: number, step: number) => numberRange(from, to + Math.sign(step), step);

	if (bounds.length === 1) return upTo(1, first, first < 1 ? -1 : 1);
	if (bounds.length === 2) return upTo(first, second, second < first ? -1 : 1);
	if (bounds.length !== 3) return [];

	const stepsAwayFromEnd = third < first ? second > 0 : second < 0;
	return stepsAwayFromEnd ? [] : upTo(first, third, second);
}
