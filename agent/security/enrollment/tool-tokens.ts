import type { AclEndpoints, AclToken, AclTokenInput } from "../../endpoints/index.ts";
import { type Tool, toolName, tools } from "../identity/index.ts";

/**
 * The rights of the tools on each machine. disco-template may not read keys, because a client's join token would otherwise give access to all of
 * them. `builtin/dns` lets it find services and nodes, also in other datacenters (`tokenElsewhere`).
 */
const templates: Readonly<Record<Tool, string>> = {
	registrator: "disco/registrator",
	template: "builtin/dns",
	balancer: "disco/balancer",
};

/** Returns the token of a tool on a node; an empty `secretId` lets the server choose one. */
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
		tokens.set(tool, await acl.setToken(toolTokenInput(tool, node), true, { datacenter: "", token: "" }));
	}
	return tokens;
}

export function isToolToken(tool: Tool, token: Pick<AclToken, "templatedPolicies"> | undefined): boolean {
	return token?.templatedPolicies.some(({ template }) => template === templates[tool]) === true;
}
