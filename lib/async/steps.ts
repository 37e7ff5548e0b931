/**
 * Interruptible work: a generator that yields wherever other tasks may run, and then returns its result. The caller
 * runs it with pauses (`inSlices`) or in one go (`withoutPause`).
 */
export type Steps<Result> = Generator<undefined, Result, undefined>;

/** Runs all steps without a pause, and returns their result. */
export function withoutPause<Result>(steps: Steps<Result>): Result {
	for (;;) {
		const step = steps.next();
		if (step.done === true) return step.value;
	}
}

/**
 * Returns a function whose callers share one run of the steps. Each caller continues where another has paused, and all
 * receive the same result or error.
 */
export function sharedSteps<Result>(steps: Steps<Result>): () => Steps<Result> {
	// Holds the generator until it finishes, and then a function that replays its result or error. Replacing the
	// generator frees its variables, which it would otherwise keep in memory even after it has finished.
	let state: Steps<Result> | (() => Result) = steps;
	return function* () {
		for (;;) {
			if (typeof state !== "function") state = runStep(state) ?? state;
			if (typeof state === "function") return state();
			yield;
		}
	};
}

/** Runs one step. If it was the last, returns a function that returns the result or throws the error. */
function runStep<Result>(steps: Steps<Result>): (() => Result) | undefined {
	try {
		const step = steps.next();
		return step.done === true ? () => step.value : undefined;
	} catch (error) {
		return () => {
			throw error;
		};
	}
}

/** Number of items that are converted or merged between two pauses. */
const itemsPerStep = 1_024;

/** Returns a function to call once per item while walking nested values. It returns true when a pause is due. */
export function pauseCounter(): () => boolean {
	let count = 0;
	return () => ++count % itemsPerStep === 0;
}

/** Calls `visit` for each item, and can pause after every `itemsPerStep` items. */
export function* forEachInSteps<Item>(items: readonly Item[], visit: (item: Item) => void): Steps<void> {
	for (let at = 0; at < items.length; at++) {
		if (at > 0 && at % itemsPerStep === 0) yield;
		visit(items[at] as Item);
	}
}

/**
 * Works like `Array.filter`, but can pause after each item, because a filter expression from an API client can be slow.
 */
export function* filterInSteps<Item>(items: readonly Item[], test: (item: Item) => boolean): Steps<Item[]> {
	const matches: Item[] = [];
	for (let at = 0; at < items.length; at++) {
		if (at > 0) yield;
		if (test(items[at] as Item)) matches.push(items[at] as Item);
	}
	return matches;
}

/** Applies `filterInSteps` to each group, and returns the filtered groups. */
export function* filterGroupsInSteps<Item>(
	groups: readonly (readonly Item[])[],
	test: (item: Item) => boolean,
): Steps<Item[][]> {
	const matches: Item[][] = [];
	for (const group of groups) {
		if (matches.length > 0) yield;
		matches.push(yield* filterInSteps(group, test));
	}
	return matches;
}

/** Works like `Array.some`, but can pause after each item. */
export function* someInSteps<Item>(items: Iterable<Item>, test: (item: Item) => boolean): Steps<boolean> {
	for (const item of items) {
		if (test(item)) return true;
		yield;
	}
	return false;
}

/** Collects items that are slow to produce, one per step. */
export function* collectInSteps<Item>(items: Iterable<Item>): Steps<Item[]> {
	const all: Item[] = [];
	for (const item of items) {
		all.push(item);
		yield;
	}
	return all;
}

/** Works like `Array.flatMap`, but can pause after every `itemsPerStep` items. */
export function* flatMapInSteps<Item, Mapped>(
	items: readonly Item[],
	transform: (item: Item) => readonly Mapped[],
): Steps<Mapped[]> {
	const all: Mapped[] = [];
	for (const [at, item] of items.entries()) {
		for (const mapped of transform(item)) all.push(mapped);
		if ((at + 1) % itemsPerStep === 0) yield;
	}
	return all;
}

/**
 * Returns the items in the same order as `sort(compare)`, using a merge sort that can pause. `compare` can be omitted
 * if the items are strings.
 */
export function* sortedInSteps<Item>(items: readonly Item[], compare?: (a: Item, b: Item) => number): Steps<Item[]> {
	if (items.length <= itemsPerStep) return [...items].sort(compare);

	const half = items.length >> 1;
	const left = yield* sortedInSteps(items.slice(0, half), compare);
	const right = yield* sortedInSteps(items.slice(half), compare);

	const merged: Item[] = [];
	let [l, r] = [0, 0];
	while (l < left.length && r < right.length) {
		const [a, b] = [left[l] as Item, right[r] as Item];
		const isLeftFirst = compare === undefined ? a <= b : compare(a, b) <= 0;
		merged.push((isLeftFirst ? left[l++] : right[r++]) as Item);
		if (merged.length % itemsPerStep === 0) yield;
	}

	return merged.concat(left.slice(l), right.slice(r));
}
