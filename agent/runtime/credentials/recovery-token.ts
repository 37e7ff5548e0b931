import type { AgentTokens } from "../../local/index.ts";
import type { ServerRights } from "../../security/authorization/index.ts";
import { compileRights, type Policy, type RightsSource, type TokenRights } from "../../security/policy/index.ts";

type RecoveryToken = Pick<AgentTokens, "isRecovery">;

/**
 * Accepts the agent's recovery token in addition to the tokens of the cluster. It may manage this agent and see the nodes, also while no
 * server can be reached.
 */
export function withRecoveryToken(source: RightsSource, tokens: RecoveryToken, nodeName: string): RightsSource {
	const recovery = recoveryRights(nodeName);
	return { rightsOf: (secret) => (tokens.isRecovery(secret) ? recovery : source.rightsOf(secret)) };
}

/** Works like `withRecoveryToken` for the rights that a server finds in its state. */
export function withServerRecoveryToken(source: ServerRights, tokens: RecoveryToken, nodeName: string): ServerRights {
	const recovery = { ...recoveryRights(nodeName), expiresMs: Number.POSITIVE_INFINITY, generation: 0 };
	return {
		countsOnly: source.countsOnly === true,
		rightsOf: (secret) => (tokens.isRecovery(secret) ? recovery : source.rightsOf(secret)),
		isCurrent: (found) => found === recovery || source.isCurrent(found),
		whenChanged: (secret, found, onChange) =>
			found === recovery ? () => undefined : source.whenChanged(secret, found, onChange),
	};
}

function recoveryRights(nodeName: string): TokenRights {
	const origin = { policy: "agent recovery", line: 1 };
	const policy: Policy = {
		name: origin.policy,
		rules: [
			{ resource: "agent", match: "exact", name: nodeName, level: "write", ...origin },
			{ resource: "node", match: "prefix", name: "", level: "read", ...origin },
		],
		warnings: [],
	};
	return { accessorId: `agent-recovery:${nodeName}`, rights: compileRights([policy], "deny") };
}
