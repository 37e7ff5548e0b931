import type { ReadOptions, Result } from "../endpoints/index.ts";
import { anonymousToken } from "../security/policy/index.ts";
import type { KvRecord } from "../state/index.ts";
import type { AgentContext } from "./agent-context.ts";
import type { OwnDatacenter } from "./own-datacenter.ts";

/** Lists the keys in which disco records its own state. It uses the agent's permissions, and works without a leader. */
export type OwnKeysReader = (prefix: string, signal: ReadOptions["signal"]) => Promise<Result<readonly KvRecord[]>>;

/** A server reads its own state directly. A client agent needs a token that may read the keys. */
export function createOwnKeysReader(
	context: AgentContext,
	{ server, endpoints, permissions }: OwnDatacenter,
): OwnKeysReader {
	return (prefix, signal) => {
		const token = server === undefined && permissions !== undefined ? clientToken(context) : "";

		const options = { datacenter: "", token, consistency: "stale", minIndex: 0, maxWaitMs: 0, signal } as const;
		return (server?.unguarded() ?? endpoints).kv.list(prefix, options);
	};
}

function clientToken({ active, tokens }: AgentContext): string {
	return active.current().config.identity?.tokens.balancer || tokens.forAgent() || anonymousToken.secretId;
}
