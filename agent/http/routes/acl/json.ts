import {
	type AclExpandedToken,
	type AclReplicationStatus,
	type AclToken,
	policyMessage,
	roleMessage,
	tokenMessage,
} from "../../../endpoints/index.ts";
import { formatRfc3339, policyJson, roleJson, type Struct, tokenJson } from "../../../structs/index.ts";

export function tokenToJson(token: AclToken): Struct {
	return tokenJson.shape(tokenMessage(token));
}

/**
 * Returns a token together with everything that determines its permissions. `agent` is the name of the responding
 * agent.
 */
export function expandedTokenJson(expanded: AclExpandedToken, agent: string): Struct {
	const { token, policies, roles } = expanded;
	return {
		...tokenToJson(token),
		ExpandedPolicies: policies.length === 0 ? null : policies.map((policy) => policyJson.shape(policyMessage(policy))),
		ExpandedRoles: roles.length === 0 ? null : roles.map((role) => roleJson.shape(roleMessage(role))),
		NamespaceDefaultPolicyIDs: null,
		NamespaceDefaultRoleIDs: null,
		AgentACLDefaultPolicy: expanded.defaultPolicy,
		AgentACLDownPolicy: expanded.downPolicy,
		ResolvedByAgent: agent,
	};
}

export function replicationJson(status: AclReplicationStatus): Struct {
	return {
		Enabled: status.enabled,
		Running: status.running,
		SourceDatacenter: status.sourceDatacenter,
		ReplicationType: status.type,
		ReplicatedIndex: status.replicatedIndex,
		ReplicatedRoleIndex: status.replicatedRoleIndex,
		ReplicatedTokenIndex: status.replicatedTokenIndex,
		LastSuccess: formatRfc3339(status.lastSuccessMs),
		LastError: formatRfc3339(status.lastErrorMs),
		LastErrorMessage: status.lastError,
	};
}
