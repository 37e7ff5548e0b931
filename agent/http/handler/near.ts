import type { ApiRequest, Context } from "./route.ts";

/** Returns whether the request is for another datacenter, in which case the distances to its nodes are unknown. */
export function isForOtherDatacenter({ query }: ApiRequest, { datacenter }: Context["config"]): boolean {
	const wanted = query.first("dc") ?? "";
	return wanted !== "" && wanted !== datacenter;
}

/**
 * Sorts items by their distance from `near=NODE` (or `_agent`), nearest first. Returns the same array if `near` is
 * absent or the distances are unknown.
 */
export function nearestFirst<Item>(
	request: ApiRequest,
	{ endpoints, config }: Context,
	items: readonly Item[],
	nodeOf: (item: Item) => string,
): readonly Item[] | Promise<readonly Item[]> {
	const near = request.query.first("near") ?? "";
	if (near === "" || endpoints.coordinate === undefined || isForOtherDatacenter(request, config)) return items;
	return endpoints.coordinate.sortNear(near === "_agent" ? config.nodeName : near, items, nodeOf, request.token);
}
