import { createHash } from "node:crypto";
import { DiscoError } from "../../../lib/errors.ts";
import type { AclEndpoints, AclReference, AclToken, AclTokenInput } from "../../endpoints/index.ts";
import { isIdentityName, nodeIdentityRules } from "../../security/policy/index.ts";

/** Options for writes that the leader makes itself, which need no token. */
const localWrite = { datacenter: "", token: "" };

/** The ACL tokens that an agent receives when it is admitted. */
export interface AgentAclTokens {
	readonly agent: AclToken;
	readonly dns: AclToken;
}

/** Creates an agent's tokens: one for its own node, and one that its DNS server uses to look up services. */
export async function createAgentTokens(acl: AclEndpoints, node: string, datacenter: string): Promise<AgentAclTokens> {
	const input = {
		accessorId: "",
		secretId: "",
		name: "",
		policies: [],
		roles: [],
		serviceIdentities: [],
		nodeIdentities: [],
		templatedPolicies: [],
		local: true,
	};

	const grants = await nodeGrants(acl, node, datacenter);
	const dnsTemplates = [{ template: "builtin/dns", name: "", datacenters: [] }];

	const create = (token: AclTokenInput) => acl.setToken(token, /* isNew */ true, localWrite);

	return {
		agent: await create({ ...input, description: `Agent of node ${node}`, ...grants }),
		dns: await create({ ...input, description: `DNS of node ${node}`, templatedPolicies: dnsTemplates }),
	};
}

/** Deletes an agent's tokens, ignoring those that an operator has already deleted. */
export async function deleteTokens(acl: AclEndpoints, accessorIds: readonly string[]): Promise<void> {
	for (const id of accessorIds) {
		await acl.deleteToken(id, localWrite).catch((error: unknown) => {
			if (!(error instanceof DiscoError) || error.code !== "ACL_NOT_FOUND") throw error;
		});
	}
}

/**
 * Returns the grants that let an agent write its own node, which is normally a node identity. A cluster that started
 * without security keeps its node names, which may contain characters that node identities do not allow. Such nodes get
 * an equivalent policy instead.
 */
export async function nodeGrants(
	acl: AclEndpoints,
	node: string,
	datacenter: string,
): Promise<Pick<AclTokenInput, "nodeIdentities" | "policies">> {
	if (isIdentityName(node)) return { nodeIdentities: [{ node, datacenter }], policies: [] };
	return { nodeIdentities: [], policies: [await ensureNodePolicy(acl, node)] };
}

/** Finds or creates a policy that is equivalent to a node identity. All of the node's tokens share it. */
async function ensureNodePolicy(acl: AclEndpoints, node: string): Promise<AclReference> {
	const name = `disco-node-${createHash("sha256").update(node).digest("hex").slice(0, 16)}`;
	const read = { ...localWrite, consistency: "default", minIndex: 0, maxWaitMs: 0 } as const;
	const existing = (await acl.policy({ name }, read)).value;
	if (existing !== undefined) return { id: existing.id };

	const description = `Agent of node ${node}`;
	const { id } = await acl.setPolicy(
		{ id: "", name, description, rules: nodeIdentityRules(node), datacenters: [] },
		localWrite,
	);
	return { id };
}
