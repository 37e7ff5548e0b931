import { setImmediate as nextTurn } from "node:timers/promises";
import { inSlices } from "../../lib/node/index.ts";
import type { Steps } from "../../lib/steps.ts";
import { somePasses, stepsOf, type Verdict } from "../../lib/verdicts.ts";
import type { MaybeLater } from "../state/index.ts";

/** Number of elements that are visited in one slice, which takes about a millisecond if a visit is short. */
const usualSlice = 2_048;

/**
 * Calls `visit` for each element until it returns false. A long list is visited in slices, between which other work has its turn; the result
 * is then a promise.
 */
export function visitInSlices<Item>(
	list: readonly Item[],
	visit: (item: Item) => boolean | undefined,
	perSlice = usualSlice,
): MaybeLater<void> {
	if (list.length > perSlice) return visitLong(list, visit, perSlice);
	for (const item of list) if (visit(item) === false) return undefined;
	return undefined;
}

async function visitLong<Item>(
	list: readonly Item[],
	visit: (item: Item) => boolean | undefined,
	perSlice: number,
): Promise<void> {
	for (let at = 0; at < list.length; at++) {
		if (at > 0 && at % perSlice === 0) await nextTurn();
		if (visit(list[at] as Item) === false) return;
	}
}

/** Returns whether an element passes a test, such as a request's filter. The result is a promise if that takes long. */
export function anyPasses<Item>(list: readonly Item[], test: (item: Item) => Verdict): MaybeLater<boolean> {
	return inSlices(searchSteps(list, test));
}

function* searchSteps<Item>(list: readonly Item[], test: (item: Item) => Verdict): Steps<boolean> {
	for (let at = 0; at < list.length; at += usualSlice) {
		if (at > 0) yield;
		if (yield* stepsOf(somePasses(list.slice(at, at + usualSlice), test))) return true;
	}
	return false;
}

/** Continues with a value that may be there already. */
export function andThen<Value, Next>(
	value: MaybeLater<Value>,
	next: (value: Value) => MaybeLater<Next>,
): MaybeLater<Next> {
	return value instanceof Promise ? value.then(next) : next(value);
}
