/** Iterates over the value of a `range`. */
import { elementType, isNilValue, sliceItems, sortedEntries } from "./access.ts";
import { Advice } from "./error.ts";
import { plainText } from "./format/value.ts";
import type { Branch, Pipe } from "./nodes.ts";
import { fail, type State } from "./state.ts";
import { type GoType, isInteger } from "./types.ts";
import { type GoValue, goValue, rawOf, type Typed, typeOf } from "./values.ts";

/** A `range` that is being executed. */
export type Loop = {
	readonly pipe: Pipe;
	/**
	 * Number of variables in scope when an iteration starts. Any that the body declares are removed after each iteration.
	 */
	readonly bindingCount: number;
	/** Moves to the next element; returns false if there is none. */
	next(): boolean;
	/** Index (or key) and element of the current iteration. */
	index: GoValue;
	element: GoValue;
	/** The interface type that the elements were declared with, if any. It only affects error messages. */
	readonly staticType: GoType | undefined;
};

type Pair = readonly [index: GoValue, element: GoValue];

/** Starts a loop over a value; returns undefined if there is nothing to iterate over. */
export function startLoop(state: State, { pipe }: Branch, value: GoValue): Loop | undefined {
	const type = typeOf(value);
	if (type === undefined) return undefined;

	const bindingCount = state.bindings.length;
	const base = { pipe, bindingCount };
	if (type.kind === "slice") return sliceLoop(base, value);
	if (type.kind === "map") return pairLoop(base, sortedEntries(value), elementInterfaceType(value));
	if (type.kind === "chan") return isNilValue(value) ? undefined : pairLoop(base, channelPairs(value, type.elem));

	// An iterator function yields one or two values at a time; for ordinary functions, `yields` is 0.
	if (type.kind === "func" && type.yields !== 0) {
		if (type.yields === 1) rejectTwoVariables(state, pipe, value, "");
		return pairLoop(base, iteratorPairs(value, type.parameters, type.yields, pipe.variables.length > 1));
	}
	if (isInteger(type.kind)) {
		rejectTwoVariables(state, pipe, value, "to ");
		return pairLoop(base, integerPairs(value, type));
	}

	const advice =
		type.kind === "string"
			? "this is a string, so make it a list with split or parseJSON, or read several keys with ls"
			: "this is a single value, so use with instead of range, or loop over one of its fields";
	return fail(state, `range can't iterate over ${plainText(value)}`, new Advice(advice));
}

type LoopBase = Pick<Loop, "pipe" | "bindingCount">;

function elementInterfaceType(value: GoValue): GoType | undefined {
	const elem = elementType(value);
	return elem.kind === "interface" ? elem : undefined;
}

function sliceLoop({ pipe, bindingCount }: LoopBase, value: GoValue): Loop {
	const items = sliceItems(value);
	const elem = elementType(value);
	let at = 0;

	const loop: Loop = {
		pipe,
		bindingCount,
		index: undefined,
		element: undefined,
		staticType: elementInterfaceType(value),
		next() {
			if (at >= items.length) return false;
			loop.index = at;
			loop.element = goValue(elem, items[at++]);
			return true;
		},
	};
	return loop;
}

function pairLoop({ pipe, bindingCount }: LoopBase, pairs: Iterable<Pair>, staticType?: GoType): Loop {
	const source = pairs[Symbol.iterator]();

	return {
		pipe,
		bindingCount,
		index: undefined,
		element: undefined,
		staticType,
		next() {
			const { done, value } = source.next();
			if (done === true) return false;
			[this.index, this.element] = value;
			return true;
		},
	};
}

/** Yields 0, 1, ... up to, but not including, the number. */
function* integerPairs(value: GoValue, type: GoType): Generator<Pair> {
	const end = rawOf(value) as number | bigint;
	for (let i = 0; i < end; i++) yield [undefined, goValue(type, i)];
}

function* channelPairs(value: GoValue, elem: GoType): Generator<Pair> {
	let i = 0;
	for (const item of (value as Typed).raw as Iterable<unknown>) yield [i++, goValue(elem, item)];
}

function* iteratorPairs(
	value: GoValue,
	elements: readonly GoType[],
	yields: 1 | 2,
	hasTwoVariables: boolean,
): Generator<Pair> {
	const [first, second] = elements as readonly [GoType, GoType];
	for (const item of (rawOf(value) as () => Iterable<unknown>)()) {
		if (yields === 1) {
			yield [undefined, goValue(first, item)];
			continue;
		}

		const [key, element] = item as readonly [unknown, unknown];
		const keyValue = goValue(first, key);
		// As in Go, a loop with only one variable receives the first value of each pair.
		yield hasTwoVariables ? [keyValue, goValue(second, element)] : [undefined, keyValue];
	}
}

/**
 * Fails if two variables are used with an integer or a single-value iterator, because neither has an index. Go's
 * message has the word "to" for an integer but omits it for an iterator, so the caller passes `"to "` or `""`.
 */
function rejectTwoVariables(state: State, pipe: Pipe, value: GoValue, to: string): void {
	if (pipe.variables.length > 1) fail(state, `can't use ${plainText(value)} ${to}iterate over more than one variable`);
}
