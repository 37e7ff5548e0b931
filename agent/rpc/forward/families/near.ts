import type { Endpoints, Result } from "../../../endpoints/index.ts";

/**
 * Sorts a result by network distance from the request's source node, nearest first. Without a source node, the order
 * stays the same.
 */
export async function sortByDistance<Item>(
	{ coordinate }: Endpoints,
	{ Source: source, Token: token }: { readonly Source: { readonly Node: string }; readonly Token: string },
	reply: Result<readonly Item[]>,
	getNodeName: (item: Item) => string,
): Promise<Result<readonly Item[]>> {
	if (source.Node === "" || coordinate === undefined) return reply;
	return { ...reply, value: await coordinate.sortNear(source.Node, reply.value, getNodeName, token) };
}
