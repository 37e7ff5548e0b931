import type { Endpoints, Result } from "../../../endpoints/index.ts";

/** Sorts an answer by the distance from the node that the request names. If it names none, the order stays the same. */
export async function nearestFirst<Item>(
	{ coordinate }: Endpoints,
	{ Source: source, Token: token }: { readonly Source: { readonly Node: string }; readonly Token: string },
	reply: Result<readonly Item[]>,
	nodeOf: (item: Item) => string,
): Promise<Result<readonly Item[]>> {
	if (source.Node === "" || coordinate === undefined) return reply;
	return { ...reply, value: await coordinate.sortNear(source.Node, reply.value, nodeOf, token) };
}
