import type { AclEndpoints } from "../../../endpoints/index.ts";
import type { AclTables, AclTokenRecord } from "../../../state/index.ts";

/**
 * Accessor ID of the global token for DNS queries about other datacenters. Agents use local tokens for DNS, so that
 * they can join while the primary datacenter is unavailable, but other datacenters do not know those tokens.
 */
const remoteDnsAccessorId = "d15c0000-0000-4000-8000-000000000053";
const template = "builtin/dns";

/** Creates the global DNS token in the primary datacenter, unless it exists. The other datacenters replicate it. */
export async function createRemoteDnsToken(acl: AclEndpoints): Promise<void> {
	const read = { datacenter: "", token: "", consistency: "default", minIndex: 0, maxWaitMs: 0 } as const;
	if ((await acl.token(remoteDnsAccessorId, read)).value !== undefined) return;

	const input = {
		accessorId: remoteDnsAccessorId,
		secretId: "",
		name: "",
		policies: [],
		roles: [],
		serviceIdentities: [],
		nodeIdentities: [],
		description: "DNS queries about other datacenters",
		templatedPolicies: [{ template, name: "", datacenters: [] }],
		local: false,
	};

	const isNew = true;
	await acl.setToken(input, isNew, { datacenter: "", token: "" });
}

/**
 * Returns a function that picks the secret to send to another datacenter. It replaces an agent's local DNS token with
 * the global one, which has the same permissions.
 */
export function remoteTokenMapper(tables: () => AclTables): (secret: string) => string {
	return (secret) => {
		if (secret === "") return secret;

		const { tokens } = tables();
		const token = tokens.withSecret(secret).value;
		if (token?.local !== true || !isDnsOnlyToken(token)) return secret;
		return tokens.get(remoteDnsAccessorId).value?.secretId ?? secret;
	};
}

function isDnsOnlyToken({
	policies,
	roles,
	serviceIdentities,
	nodeIdentities,
	templatedPolicies,
}: AclTokenRecord): boolean {
	const others = [policies, roles, serviceIdentities, nodeIdentities];
	const [only, ...more] = templatedPolicies;
	return only?.template === template && more.length === 0 && others.every(({ length }) => length === 0);
}
