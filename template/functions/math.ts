import {
	Advice,
	builtins,
	type GoValue,
	goFloat,
	goFunc,
	goInteger,
	int64Type,
	isSigned,
	isUnsigned,
	typeOf,
	uint64Type,
} from "../gotmpl/index.ts";
import type { FunctionFamily } from "./context.ts";
import { numberValue, typeName } from "./values.ts";

/**
 * Arithmetic functions. They take their arguments as `b a` and compute `a op b`, so that `10 | subtract 3` is 7
 * (test/conformance/template/FUNCTIONS.md "Math").
 */
export const mathFunctions: FunctionFamily = {
	add: arithmetic("add", { integer: (a, b) => a + b, float: (a, b) => a + b }),
	subtract: arithmetic("subtract", { integer: (a, b) => a - b, float: (a, b) => a - b }),
	multiply: arithmetic("multiply", { integer: (a, b) => a * b, float: (a, b) => a * b }),
	divide: arithmetic("divide", { integer: (a, b) => a / requireNonZero(b), float: (a, b) => a / b }),
	modulo: arithmetic("modulo", { integer: (a, b) => a % requireNonZero(b) }),
	minimum: numberSelector("minimum", (a, b) => a < b),
	maximum: numberSelector("maximum", (a, b) => a > b),
};

interface Operation {
	readonly integer: (a: bigint, b: bigint) => bigint;
	/** The operation on floats. If it is undefined, floats are rejected. */
	readonly float?: (a: number, b: number) => number;
}

/**
 * Returns an arithmetic function. The result is a uint64 if both operands are unsigned, a float64 if either is a float,
 * and otherwise an int64 that wraps around on overflow.
 */
function arithmetic(name: string, operation: Operation) {
	return goFunc("func(any, any) (any, error)", (b: GoValue, a: GoValue) => {
		const kinds = [operandKind(name, a, operation), operandKind(name, b, operation)];
		if (kinds.includes("float")) {
			// `operandKind` has already rejected floats if the operation does not support them.
			const floatOperation = operation.float as NonNullable<Operation["float"]>;
			return goFloat(floatOperation(Number(numberValue(a)), Number(numberValue(b))));
		}

		const result = operation.integer(BigInt(numberValue(a) ?? 0), BigInt(numberValue(b) ?? 0));
		return kinds.every((kind) => kind === "unsigned")
			? goInteger(uint64Type, BigInt.asUintN(64, result))
			: goInteger(int64Type, BigInt.asIntN(64, result));
	});
}

/**
 * Returns a function that picks one of two numbers. The result is an int64, uint64 or float64, depending only on the
 * type of the number that was picked.
 */
function numberSelector(name: string, prefersFirst: (a: number | bigint, b: number | bigint) => boolean) {
	return goFunc("func(any, any) (any, error)", (b: GoValue, a: GoValue) => {
		// `operandKind` only checks whether an operation supports floats, so these functions are never called.
		const acceptsFloats = { integer: () => 0n, float: () => 0 };
		const kindA = operandKind(name, a, acceptsFloats);
		const kindB = operandKind(name, b, acceptsFloats);

		const [numberA, numberB] = [numberValue(a) ?? 0, numberValue(b) ?? 0];
		const [kind, chosen] = prefersFirst(numberA, numberB) ? [kindA, numberA] : [kindB, numberB];
		if (kind === "float") return goFloat(Number(chosen));
		return goInteger(kind === "unsigned" ? uint64Type : int64Type, chosen);
	});
}

function operandKind(name: string, value: GoValue, operation: Operation): "signed" | "unsigned" | "float" {
	const kind = typeOf(value)?.kind;
	if (kind !== undefined && isSigned(kind)) return "signed";
	if (kind !== undefined && isUnsigned(kind)) return "unsigned";
	if (kind === "float64" && operation.float !== undefined) return "float";
	const cause =
		kind === "string" ? new Advice("this is a string, so convert it with parseInt or parseFloat") : undefined;
	throw new Error(`${name}: unknown type for ${formatQuoted(value)} (${typeName(value)})`, { cause });
}

/** Formats a value with Go's `%q`. */
function formatQuoted(value: GoValue): string {
	const printf = builtins.get("printf")?.raw as (format: string, ...values: GoValue[]) => string;
	return printf("%q", value);
}

function requireNonZero(value: bigint): bigint {
	if (value === 0n) throw new Error("runtime error: integer divide by zero");
	return value;
}
