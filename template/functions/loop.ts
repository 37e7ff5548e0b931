import { type GoValue, goFunc, isInteger, typeOf } from "../gotmpl/index.ts";
import type { FunctionFamily } from "./context.ts";
import { parseInteger } from "./parse.ts";
import { numberValue, stringValue, typeName } from "./values.ts";

/** The `loop` function, which yields a range of integers. */
export const loopFunctions: FunctionFamily = {
	loop: goFunc("func(...any) (<-chan int64, error)", (...bounds: GoValue[]) => {
		if (bounds.length < 1 || bounds.length > 2) {
			throw new Error(`loop: wrong number of arguments, expected 1 or 2, but got ${bounds.length}`);
		}
		const numbers = bounds.map(parseBound);
		const [from, to] = numbers.length === 1 ? [0, numbers[0] ?? 0] : [numbers[0] ?? 0, numbers[1] ?? 0];
		return countUp(from, to);
	}),
};

function* countUp(from: number, to: number): Iterable<number> {
	for (let value = from; value < to; value++) yield value;
}

function parseBound(value: GoValue): number {
	const text = stringValue(value);
	if (text !== undefined) return Number(parseInteger(text));
	const kind = typeOf(value)?.kind;
	if (kind === undefined || !isInteger(kind)) throw new Error(`loop: bad argument type: ${typeName(value)}`);
	return Number(numberValue(value));
}
