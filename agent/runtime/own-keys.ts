import { anonymousToken } from "../security/policy/index.ts";
import type { OwnKeysReader } from "../status/index.ts";
import type { AgentContext } from "./agent-context.ts";
import type { OwnDatacenter } from "./own-datacenter.ts";

/**
 * Creates the reader. A server reads its state directly, without a token. A client agent with ACLs enabled needs a
 * token that may read the keys.
 */
export function createOwnKeysReader(
	context: AgentContext,
	{ server, endpoints, permissions }: OwnDatacenter,
): OwnKeysReader {
	return (prefix, signal) => {
		const needsToken = server === undefined && permissions !== undefined;
		const token = needsToken ? clientToken(context) : "";

		const options = { datacenter: "", token, consistency: "stale", minIndex: 0, maxWaitMs: 0, signal } as const;
		return (server?.unguardedEndpoints() ?? endpoints).kv.list(prefix, options);
	};
}

/**
 * Returns the first token that is set: the balancer's token from the cluster identity, the agent's token, or the
 * anonymous token.
 */
function clientToken({ active, tokens }: AgentContext): string {
	return active.current().config.identity?.tokens.balancer || tokens.forAgent() || anonymousToken.secretId;
}
