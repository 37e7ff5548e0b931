import type { AclEndpoints, AclToken, AclTokenInput } from "../../endpoints/index.ts";
import { type Tool, toolName, tools } from "../identity/index.ts";

/**
 * The policy template for the token of each tool on a machine. disco-template gets no access to keys, because anyone
 * with a client join token could otherwise read all keys. `builtin/dns` lets it look up services and nodes, including
 * those in other datacenters (see `remoteTokenMapper`).
 */
const templates: Readonly<Record<Tool, string>> = {
	registrator: "disco/registrator",
	template: "builtin/dns",
	balancer: "disco/balancer",
};

/** Returns the input for creating a tool's token on a node. If `secretId` is empty, the server generates one. */
export function toolTokenInput(tool: Tool, node: string, secretId = ""): AclTokenInput {
	return {
		accessorId: "",
		secretId,
		name: "",
		policies: [],
		roles: [],
		serviceIdentities: [],
		nodeIdentities: [],
		description: `${toolName(tool)} on node ${node}`,
		templatedPolicies: [{ template: templates[tool], name: "", datacenters: [] }],
		local: true,
	};
}

/** Creates the tokens of the tools on a node. */
export async function createToolTokens(
	acl: AclEndpoints,
	node: string,
	hasBalancer: boolean,
): Promise<ReadonlyMap<Tool, AclToken>> {
	const tokens = new Map<Tool, AclToken>();
	for (const tool of tools) {
		if (tool === "balancer" && !hasBalancer) continue;
		tokens.set(tool, await acl.setToken(toolTokenInput(tool, node), /* isNew */ true, { datacenter: "", token: "" }));
	}
	return tokens;
}

/** Returns whether the token has the policy template of this tool. */
export function isToolToken(tool: Tool, token: Pick<AclToken, "templatedPolicies"> | undefined): boolean {
	return token?.templatedPolicies.some(({ template }) => template === templates[tool]) === true;
}
