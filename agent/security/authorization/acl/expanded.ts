import type { AclExpandedToken } from "../../../endpoints/index.ts";
import type { AclGrants, AclPolicyRecord, AclTables, AclTokenRecord } from "../../../state/index.ts";
import { nodeIdentityRules, policyTemplates, serviceIdentityRules } from "../../policy/index.ts";
import type { AclSettings } from "./context.ts";
import { resolveRoleLinks, resolveTokenLinks } from "./links.ts";

/**
 * Returns a token with all the policies that determine its permissions, including those generated from identities and
 * templates.
 */
export function expandToken(
	tables: AclTables,
	token: AclTokenRecord,
	{ defaultPolicy, downPolicy }: Pick<AclSettings, "defaultPolicy" | "downPolicy">,
): AclExpandedToken {
	const { policies, ...identities } = tables.resolve(token);
	return {
		token: resolveTokenLinks(tables, token),
		policies: [...policies, ...generatePolicies(identities)],
		roles: token.roles.flatMap((id) => {
			const role = tables.roles.get(id).value;
			return role === undefined ? [] : [resolveRoleLinks(tables, role)];
		}),
		defaultPolicy,
		downPolicy,
	};
}

/**
 * Returns the distinct policies generated from identities and templates. They are not stored in a table, so their
 * indexes are 0.
 */
export function generatePolicies(grants: Omit<AclGrants, "policies">): readonly AclPolicyRecord[] {
	const generated = [
		...grants.serviceIdentities.map(({ service, datacenters }) =>
			generatePolicy(serviceIdentityRules(service), `service identity ${JSON.stringify(service)}`, datacenters),
		),
		...grants.nodeIdentities.map(({ node, datacenter }) =>
			generatePolicy(nodeIdentityRules(node), `node identity ${JSON.stringify(node)}`, [datacenter]),
		),
		...grants.templatedPolicies.flatMap(({ template, name, datacenters }) => {
			const rules = policyTemplates.find((each) => each.name === template)?.rules(name);
			if (rules === undefined) return [];
			return [generatePolicy(rules, `templated policy ${JSON.stringify(template)}`, datacenters)];
		}),
	];

	return [...new Map(generated.map((policy) => [policy.id, policy])).values()];
}

/** Consul's ID for a generated policy is its rules in hexadecimal, followed by the FNV-1a hash of the empty string. */
const emptyHash = "6c62272e07bb014262b821756295c58d";

function generatePolicy(rules: string, source: string, datacenters: readonly string[]): AclPolicyRecord {
	const id = `${Buffer.from(rules).toString("hex")}${emptyHash}`;
	const description = `synthetic policy for ${source}`;
	return { id, name: `synthetic-policy-${id}`, description, rules, datacenters, createIndex: 0, modifyIndex: 0 };
}
