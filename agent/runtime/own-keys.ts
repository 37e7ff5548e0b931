import { errorCode } from "../../lib/errors.ts";
import type { Endpoints, ReadOptions, Result } from "../endpoints/index.ts";
import { type RouteReader, requireFamily } from "../http/index.ts";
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
 * Like `createOwnKeysReader`, but reads from the leader, because the results decide about writes. If the agent's token
 * does not see everything, the caller's token gets a try.
 */
export function createRouteReader(context: AgentContext, datacenter: OwnDatacenter): RouteReader {
	async function read<Value>(
		caller: Parameters<RouteReader["tools"]>[0],
		call: (endpoints: Endpoints, options: ReadOptions) => Promise<Result<Value>>,
	): Promise<Result<Value>> {
		const { server, endpoints, permissions } = datacenter;
		const signal = caller.signal();
		const options = { datacenter: "", token: "", consistency: "default", minIndex: 0, maxWaitMs: 0, signal } as const;

		if (permissions === undefined) return call(endpoints, options);
		if (server !== undefined && server.engine.leadership?.isLeader() !== false)
			return call(server.unguardedEndpoints(), options);

		const own = await call(endpoints, { ...options, token: clientToken(context) }).catch((error: unknown) => {
			if (errorCode(error) !== "PERMISSION_DENIED") throw error;
		});
		return own && !own.filteredByAcls
			? own
			: call(endpoints, { ...options, token: caller.token || anonymousToken.secretId });
	}

	return {
		keys: (prefix, caller) => read(caller, ({ kv }, options) => kv.list(prefix, options)),
		tools: (caller) => read(caller, (endpoints, options) => requireFamily(endpoints, "tools").list(options)),
	};
}

/**
 * Returns the first token that is set: the balancer's token from the cluster identity, the agent's token, or the
 * anonymous token.
 */
function clientToken({ active, tokens }: AgentContext): string {
	return active.current().config.identity?.tokens.balancer || tokens.forAgent() || anonymousToken.secretId;
}
