import type { ApiRequest, Context } from "./route.ts";

/** Returns whether the request is for another datacenter. */
export function isForOtherDatacenter({ query }: ApiRequest, { datacenter }: Context["config"]): boolean {
	const requested = query.first("dc") ?? "";
	return requested !== "" && requested !== datacenter;
}

/**
 * Sorts items by network distance from the node in `?near=` (`_agent` means this agent's node), nearest first. Returns
 * the same array if `near` is absent or the distances are unknown, as they are for nodes in another datacenter.
 */
export function sortNearestFirst<Item>(
	request: ApiRequest,
	{ endpoints, config }: Context,
	items: readonly Item[],
	getNodeName: (item: Item) => string,
): readonly Item[] | Promise<readonly Item[]> {
	const near = request.query.first("near") ?? "";
	if (near === "" || endpoints.coordinate === undefined || isForOtherDatacenter(request, config)) return items;
	return endpoints.coordinate.sortNear(near === "_agent" ? config.nodeName : near, items, getNodeName, request.token);
}
