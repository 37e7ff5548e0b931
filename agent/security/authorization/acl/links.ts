import type { AclLink, AclReference, AclRole, AclToken } from "../../../endpoints/index.ts";
import type { AclPolicyRecord, AclRoleRecord, AclTables, AclTokenRecord } from "../../../state/index.ts";
import { aclInvalid } from "./errors.ts";
import { requireValidAclId } from "./ids.ts";

/** Resolves a token's references to policies or roles, by name or ID, to distinct IDs. Fails if one does not exist. */
export function resolveLinkedIds(tables: AclTables, kind: "policy" | "role", links: readonly AclReference[]): string[] {
	const table = kind === "policy" ? tables.policies : tables.roles;
	const ids = links.map((link) => {
		if ("name" in link) {
			const found = table.named(link.name).value;
			if (found === undefined) throw aclInvalid(`No such ACL ${kind} with name ${JSON.stringify(link.name)}`);
			return found.id;
		}

		const { id } = link;
		try {
			requireValidAclId(id, kind);
		} catch (error) {
			throw aclInvalid(`Error looking up ${kind} for ID: ${JSON.stringify(id)}: ${(error as Error).message}`);
		}

		const found = table.get(id).value;
		if (found === undefined) throw aclInvalid(`No such ACL ${kind} with ID ${JSON.stringify(id)}`);
		return found.id;
	});

	return [...new Set(ids)];
}

/**
 * Resolves a role's references to policies to distinct IDs. This is separate from `resolveLinkedIds` because Consul's
 * error messages for roles differ from those for tokens.
 */
export function resolveRolePolicyIds(tables: AclTables, links: readonly AclReference[]): string[] {
	const ids = links.map((link) => {
		if ("name" in link) return resolveLinkedIds(tables, "policy", [link])[0] as string;

		try {
			requireValidAclId(link.id, "policy");
		} catch (error) {
			throw aclInvalid(`Failed to apply role upsert request: ${(error as Error).message}`);
		}

		const found = tables.policies.get(link.id).value;
		if (found !== undefined) return found.id;
		throw aclInvalid(`Failed to apply role upsert request: No such policy with ID: ${link.id}`);
	});

	return [...new Set(ids)];
}

/** Returns a role with the names of its policies filled in. Deleted policies are left out. */
export function resolveRoleLinks(tables: AclTables, role: AclRoleRecord): AclRole {
	return { ...role, policies: linksTo(tables.policies, role.policies) };
}

/** Returns a token with the names of its policies and roles filled in. Deleted ones are left out. */
export function resolveTokenLinks(tables: AclTables, token: AclTokenRecord): AclToken {
	return {
		...token,
		policies: linksTo(tables.policies, token.policies),
		roles: linksTo(tables.roles, token.roles),
	};
}

function linksTo(
	table: { get(id: string): { readonly value: AclPolicyRecord | AclRoleRecord | undefined } },
	ids: readonly string[],
): AclLink[] {
	return ids.flatMap((id) => {
		const found = table.get(id).value;
		return found === undefined ? [] : [{ id: found.id, name: found.name }];
	});
}
