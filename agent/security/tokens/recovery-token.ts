import type { AgentTokens } from "../../local/index.ts";
import type { ServerPermissions } from "../authorization/index.ts";
import { compilePermissions, type PermissionsSource, type Policy, type TokenPermissions } from "../policy/index.ts";

type RecoveryToken = Pick<AgentTokens, "isRecovery">;

/**
 * Accepts the agent's recovery token in addition to the cluster's tokens. The recovery token may manage this agent and
 * read nodes, even while no server is reachable.
 */
export function withRecoveryToken(
	source: PermissionsSource,
	tokens: RecoveryToken,
	nodeName: string,
): PermissionsSource {
	const recovery = recoveryPermissions(nodeName);
	return { getPermissions: (secret) => (tokens.isRecovery(secret) ? recovery : source.getPermissions(secret)) };
}

/** Works like `withRecoveryToken`, but for the permissions that a server resolves from its own state. */
export function withServerRecoveryToken(
	source: ServerPermissions,
	tokens: RecoveryToken,
	nodeName: string,
): ServerPermissions {
	const recovery = { ...recoveryPermissions(nodeName), expiresMs: Number.POSITIVE_INFINITY, generation: 0 };
	return {
		countsOnly: source.countsOnly === true,
		getPermissions: (secret) => (tokens.isRecovery(secret) ? recovery : source.getPermissions(secret)),
		isCurrent: (resolved) => resolved === recovery || source.isCurrent(resolved),
		whenChanged: (secret, resolved, onChange) =>
			resolved === recovery ? () => undefined : source.whenChanged(secret, resolved, onChange),
	};
}

function recoveryPermissions(nodeName: string): TokenPermissions {
	const origin = { policy: "agent recovery", line: 1 };
	const policy: Policy = {
		name: origin.policy,
		rules: [
			{ resource: "agent", match: "exact", name: nodeName, level: "write", ...origin },
			{ resource: "node", match: "prefix", name: "", level: "read", ...origin },
		],
		warnings: [],
	};
	return { accessorId: `agent-recovery:${nodeName}`, permissions: compilePermissions([policy], "deny") };
}
