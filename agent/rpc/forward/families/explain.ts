import { DiscoError } from "../../../../lib/errors.ts";
import type { EndSignal, Explain, ExplainQuestion } from "../../../endpoints/index.ts";
import { methods } from "../../wire/methods.ts";
import { bindHandler, type ServedMethod } from "../../wire/rpc.ts";
import { isUnknownMethod } from "../../wire/unknown-method.ts";
import type { Caller } from "../caller.ts";

/**
 * Requests an explanation from a server of why ACLs allow or deny a request, and returns it as JSON. The server checks
 * the caller's token.
 */
export async function requestAclExplanation(
	caller: Caller,
	{ node, token, body }: ExplainQuestion,
	signal: EndSignal,
): Promise<string> {
	const argument = { Node: node, Question: body, Token: token };
	const kind = { isRead: true, waitMs: 0, signal, isForLeader: true };

	try {
		return (await caller.call(methods.explainAcl, argument, kind)).Explanation;
	} catch (error) {
		if (!isUnknownMethod(error)) throw error;
		throw new DiscoError(
			"ACL_EXPLAIN_ELSEWHERE",
			"the servers cannot explain requests, because they run Consul or an older disco; ask about a permission instead, such as key:write NAME",
			{ cause: error },
		);
	}
}

/** Returns the RPC method that receives the calls of `requestAclExplanation` on a server. */
export function explainServed(explain: Explain | undefined): ServedMethod[] {
	if (explain === undefined) return [];
	return [
		bindHandler(methods.explainAcl, async ({ Node, Token, Question }, { signal }) => ({
			Explanation: await explain({ node: Node, token: Token, body: Question }, signal),
		})),
	];
}
