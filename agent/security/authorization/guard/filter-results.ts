import { andThen, inSlices, type MaybePromise } from "../../../../lib/async/in-slices.ts";
import { someInSteps } from "../../../../lib/async/steps.ts";
import { nodeClock } from "../../../../lib/node/index.ts";
import type { Result } from "../../../endpoints/index.ts";
import type { CheckRecord, InstanceRecord } from "../../../state/index.ts";
import { nodeRead, type Requester, serviceRead } from "./requester.ts";
import { listView, type View } from "./views.ts";

export function mayReadNode(requester: Requester): (record: { readonly node: string }) => boolean {
	return ({ node }) => requester.may(nodeRead, node);
}

export function mayReadInstance(requester: Requester): (instance: InstanceRecord) => boolean {
	return ({ node, service }) => requester.may(nodeRead, node.node) && requester.may(serviceRead, service.service);
}

/** Reading a check requires permission for its node, and for its service if it belongs to one. */
export function mayReadCheck(requester: Requester): (check: CheckRecord) => boolean {
	return ({ node, serviceName }) =>
		requester.may(nodeRead, node) && (serviceName === "" || requester.may(serviceRead, serviceName));
}

/**
 * Returns the result with its value replaced by a view, which is the part of the value that the requester may read.
 *
 * If the view is partial, the result is marked with `filteredByAcls`, except in two cases: anonymous requests are never
 * told that something was removed, and `hidesAnything` can return false to say that the request's `?filter=` would have
 * dropped the removed elements anyway.
 */
export function withView<Value>(
	requester: Requester,
	result: Result<Value>,
	{ value, isPartial }: View<Value>,
	hidesAnything: () => MaybePromise<boolean> = () => true,
): MaybePromise<Result<Value>> {
	if (!isPartial) return result;
	if (!requester.hasToken) return { ...result, value };
	return andThen(hidesAnything(), (hides) =>
		hides ? { ...result, value, filteredByAcls: true } : { ...result, value },
	);
}

/** A request's `?filter=` expression, and the function that compiles it for the elements of the result. */
interface Filtering<Item> {
	readonly expression: string | undefined;
	readonly compile: (expression: string) => (item: Item) => boolean;
}

/**
 * Returns the result with only the elements that `mayRead` accepts. `filteredByAcls` is set only if a hidden element
 * would have matched the request's filter.
 */
export function filterReadable<Item>(
	requester: Requester,
	result: Result<readonly Item[]>,
	mayRead: (item: Item) => boolean,
	filtering?: Filtering<Item>,
): MaybePromise<Result<readonly Item[]>> {
	return andThen(listView(result.value, requester.permissions, mayRead), (view) =>
		withView(requester, result, view, () => hidesMatchingItem(result.value, mayRead, filtering)),
	);
}

/**
 * Returns whether any element that `mayRead` rejects matches the filter. Call it only if at least one element is
 * hidden, because it always returns true if there is no filter.
 */
function hidesMatchingItem<Item>(
	list: readonly Item[],
	mayRead: (item: Item) => boolean,
	{ expression = "", compile }: Partial<Filtering<Item>> = {},
): MaybePromise<boolean> {
	if (expression === "" || compile === undefined) return true;
	const matchesFilter = compile(expression);
	return inSlices(
		someInSteps(list, (item) => !mayRead(item) && matchesFilter(item)),
		nodeClock,
	);
}
