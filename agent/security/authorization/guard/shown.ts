import { andThen, inSlices, type MaybeLater } from "../../../../lib/async/in-slices.ts";
import { someInSteps } from "../../../../lib/async/steps.ts";
import { nodeClock } from "../../../../lib/node/index.ts";
import type { Result } from "../../../endpoints/index.ts";
import type { CheckRecord, InstanceRecord } from "../../../state/index.ts";
import { nodeRead, type Requester, serviceRead } from "./requester.ts";
import { listView, type View } from "./views.ts";

export function mayReadNode(by: Requester): (record: { readonly node: string }) => boolean {
	return ({ node }) => by.may(nodeRead, node);
}

export function mayReadInstance(by: Requester): (instance: InstanceRecord) => boolean {
	return ({ node, service }) => by.may(nodeRead, node.node) && by.may(serviceRead, service.service);
}

/** Reading a check requires permission for its node, and for its service if it belongs to one. */
export function mayReadCheck(by: Requester): (check: CheckRecord) => boolean {
	return ({ node, serviceName }) => by.may(nodeRead, node) && (serviceName === "" || by.may(serviceRead, serviceName));
}

/**
 * Replaces the result's value with a view. If the view is partial and the requester has a token, `hidesAnything`
 * decides whether `filteredByAcls` is set.
 */
export function withView<Value>(
	by: Requester,
	result: Result<Value>,
	{ value, isPartial }: View<Value>,
	hidesAnything: () => MaybeLater<boolean> = () => true,
): MaybeLater<Result<Value>> {
	if (!isPartial) return result;
	if (!by.hasToken) return { ...result, value };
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
export function shownList<Item>(
	by: Requester,
	result: Result<readonly Item[]>,
	mayRead: (item: Item) => boolean,
	filtering?: Filtering<Item>,
): MaybeLater<Result<readonly Item[]>> {
	return andThen(listView(result.value, by.permissions, mayRead), (view) =>
		withView(by, result, view, () => hidesPassing(result.value, mayRead, filtering)),
	);
}

function hidesPassing<Item>(
	list: readonly Item[],
	mayRead: (item: Item) => boolean,
	{ expression = "", compile }: Partial<Filtering<Item>> = {},
): MaybeLater<boolean> {
	if (expression === "" || compile === undefined) return true;
	const passes = compile(expression);
	return inSlices(
		someInSteps(list, (item) => !mayRead(item) && passes(item)),
		nodeClock,
	);
}
