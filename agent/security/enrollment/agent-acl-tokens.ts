import { createHash } from "node:crypto";
import { DiscoError } from "../../../lib/errors.ts";
import type { AclEndpoints, AclReference, AclToken, AclTokenInput } from "../../endpoints/index.ts";
import { isIdentityName, nodeIdentityRules } from "../policy/index.ts";

const own = { datacenter: "", token: "" };

/** The ACL tokens that an admitted agent gets. */
export interface AgentAclTokens {
	readonly agent: AclToken;
	readonly dns: AclToken;
}

/** Creates the tokens of an agent: one for its own node, and one with which its DNS server finds services. */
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
	const dns = [{ template: "builtin/dns", name: "", datacenters: [] }];
	return {
		agent: await acl.setToken({ ...input, description: `Agent of node ${node}`, ...grants }, true, own),
		dns: await acl.setToken({ ...input, description: `DNS of node ${node}`, templatedPolicies: dns }, true, own),
	};
}

/** Deletes the tokens of an agent, except those that an operator has deleted before. */
export async function deleteTokens(acl: AclEndpoints, accessorIds: readonly string[]): Promise<void> {
	for (const id of accessorIds) {
		await acl.deleteToken(id, own).catch((error: unknown) => {
			if (!(error instanceof DiscoError) || error.code !== "ACL_NOT_FOUND") throw error;
		});
	}
}

/**
 * Returns what lets an agent write its own node. Nodes of a cluster that was open before keep their names, which may have characters that node
 * identities do not allow; they get a policy.
 */
export async function nodeGrants(
	acl: AclEndpoints,
	node: string,
	datacenter: string,
): Promise<Pick<AclTokenInput, "nodeIdentities" | "policies">> {
	if (isIdentityName(node)) return { nodeIdentities: [{ node, datacenter }], policies: [] };
	return { nodeIdentities: [], policies: [await nodePolicy(acl, node)] };
}

/** Returns a policy with the rights of a node identity. It is shared by all tokens of the node. */
async function nodePolicy(acl: AclEndpoints, node: string): Promise<AclReference> {
	const name = `disco-node-${createHash("sha256").update(node).digest("hex").slice(0, 16)}`;
	const read = { ...own, consistency: "default", minIndex: 0, maxWaitMs: 0 } as const;
	const known = (await acl.policy({ name }, read)).value;
	if (known !== undefined) return { id: known.id };
	const description = `Agent of node ${node}`;
	const { id } = await acl.setPolicy(
		{ id: "", name, description, rules: nodeIdentityRules(node), datacenters: [] },
		own,
	);
	return { id };
}
