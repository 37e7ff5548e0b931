import type { Client } from "../../../client/index.ts";
import type { FlagSpecs } from "../../../lib/options/flags.ts";
import { resolveRoleId } from "./find.ts";
import { type GrantsValues, grantsFlags, resolveGrants } from "./grants-options.ts";
import type { Grants } from "./merge-grants.ts";

/** The options that grant permissions to a token. */
export const tokenGrantsFlags = {
	...grantsFlags,
	"role-id": { kind: "list", usage: "ID of a role, or a unique prefix", placeholder: "id" },
	"role-name": { kind: "list", usage: "Name of a role", placeholder: "name" },
} as const satisfies FlagSpecs;

interface TokenGrantsValues extends GrantsValues {
	readonly "role-id"?: readonly string[];
	readonly "role-name"?: readonly string[];
}

/** Returns the permissions that the options grant to a token. Unlike a role, a token can also have roles. */
export async function resolveTokenGrants(client: Client, values: TokenGrantsValues): Promise<Grants> {
	const roles = [
		...(values["role-name"] ?? []).map((name) => ({ Name: name })),
		...(await Promise.all((values["role-id"] ?? []).map(async (id) => ({ ID: await resolveRoleId(client, id) })))),
	];
	return { ...(await resolveGrants(client, values)), ...(roles.length === 0 ? {} : { Roles: roles }) };
}

/** The options that add to a token's existing permissions. */
export const appendFlags = {
	"append-policy-id": { kind: "list", usage: "Add the policy with this ID", placeholder: "id" },
	"append-policy-name": { kind: "list", usage: "Add a policy", placeholder: "name" },
	"append-role-id": { kind: "list", usage: "Add the role with this ID", placeholder: "id" },
	"append-role-name": { kind: "list", usage: "Add a role", placeholder: "name" },
	"append-service-identity": { kind: "list", usage: "Add a service identity", placeholder: "service" },
	"append-node-identity": { kind: "list", usage: "Add a node identity", placeholder: "node" },
	"append-templated-policy": { kind: "list", usage: "Add a built-in policy", placeholder: "name" },
} as const satisfies FlagSpecs;

type AppendValues = { readonly [Name in keyof typeof appendFlags]?: readonly string[] };

/**
 * Returns the permissions that the `-append-...` options grant. It treats each of them like the option without that
 * prefix. `-var` is used only if `-append-templated-policy` was specified.
 */
export function resolveAppendedGrants(
	client: Client,
	values: AppendValues & { readonly var?: readonly string[] },
): Promise<Grants> {
	const unprefixed = Object.keys(appendFlags).map((option) => [
		option.replace("append-", ""),
		values[option as keyof AppendValues],
	]);
	const grantValues = Object.fromEntries(unprefixed.filter(([, value]) => value !== undefined));

	const { "append-templated-policy": templates, var: variables } = values;
	const usesVariables = templates !== undefined && variables !== undefined;
	return resolveTokenGrants(client, usesVariables ? { ...grantValues, var: variables } : grantValues);
}
