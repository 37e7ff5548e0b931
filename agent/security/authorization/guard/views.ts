import { andThen, inSlices, type MaybePromise } from "../../../../lib/async/in-slices.ts";
import { forEachInSteps } from "../../../../lib/async/steps.ts";
import { nodeClock } from "../../../../lib/node/index.ts";
import type { Authorizer } from "../../policy/index.ts";

/** The part of a value that a set of permissions may read. */
export interface View<Value> {
	readonly value: Value;
	/**
	 * Whether anything was removed. If not, `value` is the original object, so that caches keyed by that object (such as
	 * its serialized form) still apply.
	 */
	readonly isPartial: boolean;
}

/**
 * Caches views by permissions and then by value. Each outer key needs a weak map of its own, and every weak map slows
 * garbage collection, so the outer keys are the permissions, of which there are far fewer.
 */
const views = new WeakMap<Authorizer, WeakMap<object, MaybePromise<View<unknown>>>>();

/**
 * Returns the part of a value that these permissions may read. `computeView` is called once for all tokens with the
 * same permissions, and its result is cached for as long as the state holds the value. Every call for the same value
 * must therefore pass an equivalent `computeView`.
 */
export function cachedView<Value extends object>(
	unfiltered: Value,
	permissions: Authorizer,
	computeView: () => MaybePromise<View<Value>>,
): MaybePromise<View<Value>> {
	let byValue = views.get(permissions);
	if (byValue === undefined) {
		byValue = new WeakMap();
		views.set(permissions, byValue);
	}

	// A view stored for a value was derived from it, so it has the same type.
	const cached = byValue.get(unfiltered) as MaybePromise<View<Value>> | undefined;
	if (cached !== undefined) return cached;

	const created = computeView();
	byValue.set(unfiltered, created);
	// Once the promise settles, replace it with its value, so that later calls return synchronously. Do not cache
	// failures.
	if (created instanceof Promise) {
		const stored = byValue;
		created.then(
			(view) => stored.set(unfiltered, view),
			() => stored.delete(unfiltered),
		);
	}
	return created;
}

/** Returns a view of a list that contains only the elements that `mayRead` accepts. */
export function listView<Item>(
	list: readonly Item[],
	permissions: Authorizer,
	mayRead: (item: Item) => boolean,
): MaybePromise<View<readonly Item[]>> {
	if (list.length === 0) return { value: list, isPartial: false };

	return cachedView(list, permissions, () => {
		const readable: Item[] = [];
		const visited = inSlices(
			forEachInSteps(list, (item) => {
				if (mayRead(item)) readable.push(item);
			}),
			nodeClock,
		);

		return andThen(visited, () =>
			readable.length === list.length
				? { value: list, isPartial: false }
				: { value: Object.freeze(readable), isPartial: true },
		);
	});
}
