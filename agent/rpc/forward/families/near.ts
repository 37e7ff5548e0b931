import type { Answer, Endpoints } from "../../../endpoints/index.ts";

/** Sorts an answer by the distance from the node that the request names. If it names none, the order stays the same. */
export async function nearestFirst<Item>(
	{ coordinate }: Endpoints,
	{ Source: source, Token: token }: { readonly Source: { readonly Node: string }; readonly Token: string },
	answer: Answer<readonly Item[]>,
	nodeOf: (item: Item) => string,
): Promise<Answer<readonly Item[]>> {
	if (source.Node === "" || coordinate === undefined) return answer;
	return { ...answer, value: await coordinate.sortNear(source.Node, answer.value, nodeOf, token) };
}
