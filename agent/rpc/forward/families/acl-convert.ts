import {
	type AclLink,
	type AclReference,
	type AclRole,
	type AclToken,
	roleMessage,
	tokenMessage,
} from "../../../endpoints/index.ts";
import { generatedPolicies } from "../../../security/authorization/index.ts";
import type { TokenUses } from "../../../security/policy/index.ts";
import type { AclGrants, AclRoleRecord, AclTokenRecord } from "../../../state/index.ts";
import { type LinksMessage, type RoleMessage, type TokenMessage, withoutHash } from "../../../structs/index.ts";
import type { WireTokenUses } from "../../wire/acl-structs.ts";

/**
 * Encodes a role for an agent that resolves it. Its templates are also linked as policies, because Consul 1.14 does not
 * support templates.
 */
export function roleForAgents(role: AclRole): RoleMessage {
	return roleMessage(role, templateLinks(role));
}

/** Like `roleForAgents`, for a token. */
export function tokenForAgents(token: AclToken): TokenMessage {
	return tokenMessage(token, templateLinks(token));
}

export function roleOf(message: RoleMessage): AclRole {
	return { ...withoutHash(message), policies: linksOf(message.policies) };
}

export function tokenOf(message: TokenMessage): AclToken {
	const { hash: _, expiresAfterMs: __, createdMs = 0, expiresMs, createIndex, modifyIndex, ...token } = message;
	const content = { ...token, policies: linksOf(token.policies), roles: linksOf(token.roles), createdMs };
	return { ...content, ...(expiresMs === undefined ? {} : { expiresMs }), createIndex, modifyIndex };
}

/** Converts a role from a Consul snapshot to the form that the state stores. */
export function storedRole(role: RoleMessage): AclRoleRecord {
	return { ...roleOf(role), policies: idsOf(role.policies) };
}

/** Like `storedRole`, for a token. */
export function storedToken(token: TokenMessage): AclTokenRecord {
	return { ...tokenOf(token), policies: idsOf(token.policies), roles: idsOf(token.roles) };
}

/** Encodes references for a request. References by name have an empty ID. */
export function wireReferences(references: readonly AclReference[]): LinksMessage {
	return references.map((each) => ("id" in each ? { id: each.id, name: "" } : { id: "", name: each.name }));
}

function templateLinks({ templatedPolicies }: Pick<AclGrants, "templatedPolicies">): readonly AclLink[] {
	return generatedPolicies({ serviceIdentities: [], nodeIdentities: [], templatedPolicies });
}

/** Drops the links to generated policies, whose IDs are longer than a UUID. */
function linksOf(links: LinksMessage): readonly AclLink[] {
	return (links ?? []).filter(({ id }) => id.length <= 36);
}

function idsOf(links: LinksMessage): readonly string[] {
	return (links ?? []).map(({ id }) => id);
}

export function wireUses(seen: readonly TokenUses[]): WireTokenUses {
	return seen.map(({ accessorId, address, uses }) => ({
		AccessorID: accessorId,
		Address: address,
		Uses: uses.map(({ permission, names, hasMore, ages }) => ({
			Permission: permission,
			Names: names,
			HasMore: hasMore,
			Ages: ages,
		})),
	}));
}

export function usesOf(seen: WireTokenUses): readonly TokenUses[] {
	return (seen ?? []).map(({ AccessorID, Address, Uses }) => ({
		accessorId: AccessorID,
		address: Address,
		uses: (Uses ?? []).map(({ Permission, Names, HasMore, Ages }) => ({
			permission: Permission,
			names: Names ?? [],
			hasMore: HasMore,
			ages: Ages ?? [],
		})),
	}));
}
