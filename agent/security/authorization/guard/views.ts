import { andThen, inSlices, type MaybeLater } from "../../../../lib/async/in-slices.ts";
import { forEachInSteps } from "../../../../lib/async/steps.ts";
import { nodeClock } from "../../../../lib/node/index.ts";
import type { Authorizer } from "../../policy/index.ts";

/** The part of a value that a set of permissions may read. */
export interface View<Value> {
	readonly value: Value;
	/**
	 * Whether anything was removed. If not, `value` is the original object, so that everything derived from it is shared.
	 */
	readonly isPartial: boolean;
}

/**
 * Keyed by permissions first, because there are far fewer of them than values, and every weak map slows garbage
 * collection.
 */
const views = new WeakMap<Authorizer, WeakMap<object, MaybeLater<View<unknown>>>>();

/**
 * Returns the part of a value that these permissions may read. `make` is called once for all tokens with the same
 * permissions, and its result is cached for as long as the state holds the value. Every call for the same value must
 * therefore pass an equivalent `make`.
 */
export function viewOf<Value extends object>(
	whole: Value,
	permissions: Authorizer,
	make: () => MaybeLater<View<Value>>,
): MaybeLater<View<Value>> {
	let byValue = views.get(permissions);
	if (byValue === undefined) {
		byValue = new WeakMap();
		views.set(permissions, byValue);
	}

	// A view stored for a value was derived from it, so it has the same type.
	const known = byValue.get(whole) as MaybeLater<View<Value>> | undefined;
	if (known !== undefined) return known;

	const made = make();
	byValue.set(whole, made);
	if (made instanceof Promise) {
		const stored = byValue;
		made.then(
			(view) => stored.set(whole, view),
			() => stored.delete(whole),
		);
	}
	return made;
}

/** Returns a view of a list that contains only the elements that `mayRead` accepts. */
export function listView<Item>(
	list: readonly Item[],
	permissions: Authorizer,
	mayRead: (item: Item) => boolean,
): MaybeLater<View<readonly Item[]>> {
	if (list.length === 0) return { value: list, isPartial: false };

	return viewOf(list, permissions, () => {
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
