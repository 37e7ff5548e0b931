import type { Steps } from "./steps.ts";

/** The result of a test that is usually quick, or the steps that are still needed to get it. */
export type Verdict = boolean | Steps<boolean>;

/** Returns the verdict that `next` makes of another one. */
export function thenVerdict(verdict: Verdict, next: (passed: boolean) => Verdict): Verdict {
	return typeof verdict === "boolean" ? next(verdict) : thenLater(verdict, next);
}

function* thenLater(steps: Steps<boolean>, next: (passed: boolean) => Verdict): Steps<boolean> {
	return yield* stepsOf(next(yield* steps));
}

/** Returns steps that end with the verdict. */
export function* stepsOf(verdict: Verdict): Steps<boolean> {
	return typeof verdict === "boolean" ? verdict : yield* verdict;
}

/** Returns whether an item passes the test. */
export function somePasses<Item>(items: readonly Item[], test: (item: Item) => Verdict): Verdict {
	for (let at = 0; at < items.length; at++) {
		const verdict = test(items[at] as Item);
		if (verdict !== false) return verdict === true || someLater(verdict, items, at + 1, test);
	}
	return false;
}

function* someLater<Item>(
	first: Steps<boolean>,
	items: readonly Item[],
	from: number,
	test: (item: Item) => Verdict,
): Steps<boolean> {
	if (yield* first) return true;
	for (let at = from; at < items.length; at++) {
		const verdict = test(items[at] as Item);
		if (typeof verdict === "boolean" ? verdict : yield* verdict) return true;
	}
	return false;
}

/** Returns the items that pass the test. */
export function* passing<Item>(items: readonly Item[], test: (item: Item) => Verdict): Steps<Item[]> {
	const kept: Item[] = [];
	for (const item of items) {
		const verdict = test(item);
		if (typeof verdict === "boolean" ? verdict : yield* verdict) kept.push(item);
	}
	return kept;
}

/** Returns each group with those of its items that pass the test. */
export function* passingInGroups<Item>(
	groups: readonly (readonly Item[])[],
	test: (item: Item) => Verdict,
): Steps<Item[][]> {
	const kept: Item[][] = [];
	for (const group of groups) kept.push(yield* passing(group, test));
	return kept;
}
