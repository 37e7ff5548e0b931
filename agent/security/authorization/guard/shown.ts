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

/** A check needs permission for its node, and for its service if it belongs to one. */
export function mayReadCheck(by: Requester): (check: CheckRecord) => boolean {
	return ({ node, serviceName }) => by.may(nodeRead, node) && (serviceName === "" || by.may(serviceRead, serviceName));
}

/** Returns the answer with a view in place of its value. `hidesAnything` decides whether requesters with a token learn that it is partial. */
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

/** The expression of a request's `?filter=`, and how it is compiled for the elements of the answer. */
interface Filtering<Item> {
	readonly expression: string | undefined;
	readonly compile: (expression: string) => (item: Item) => boolean;
}

/**
 * Returns the answer with the elements that `mayRead` accepts. `filteredByAcls` is set only if one of the others would have passed the
 * request's filter.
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
