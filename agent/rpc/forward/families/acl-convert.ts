import {
	type AclLink,
	type AclReference,
	type AclRole,
	type AclToken,
	roleMessage,
	tokenMessage,
} from "../../../endpoints/index.ts";
import { generatePolicies } from "../../../security/authorization/index.ts";
import type { TokenUses } from "../../../security/policy/index.ts";
import type { AclGrants, AclRoleRecord, AclTokenRecord } from "../../../state/index.ts";
import { type LinksMessage, type RoleMessage, type TokenMessage, withoutHash } from "../../../structs/index.ts";
import type { WireTokenUses } from "../../wire/acl-structs.ts";

/**
 * Encodes a role for an agent that needs it to compute a token's permissions. Consul 1.14 does not support templated
 * policies, so the policy generated from each template is added as an ordinary policy link.
 */
export function roleForAgents(role: AclRole): RoleMessage {
	return roleMessage(role, templateLinks(role));
}

/** Like `roleForAgents`, for a token. */
export function tokenForAgents(token: AclToken): TokenMessage {
	return tokenMessage(token, templateLinks(token));
}

/** Decodes a role, and removes the links to generated policies that `roleForAgents` adds. */
export function decodeRole(message: RoleMessage): AclRole {
	return { ...withoutHash(message), policies: withoutGeneratedLinks(message.policies) };
}

/** Decodes a token, and removes the links to generated policies that `tokenForAgents` adds. */
export function decodeToken(message: TokenMessage): AclToken {
	const { hash: _, expiresAfterMs: __, createdMs = 0, expiresMs, createIndex, modifyIndex, ...token } = message;
	const content = {
		...token,
		policies: withoutGeneratedLinks(token.policies),
		roles: withoutGeneratedLinks(token.roles),
		createdMs,
	};
	return { ...content, ...(expiresMs === undefined ? {} : { expiresMs }), createIndex, modifyIndex };
}

/** Converts a role from a Consul snapshot to the record for the state store, which links policies by ID only. */
export function storedRole(role: RoleMessage): AclRoleRecord {
	return { ...decodeRole(role), policies: linkIds(role.policies) };
}

/** Like `storedRole`, for a token. */
export function storedToken(token: TokenMessage): AclTokenRecord {
	return { ...decodeToken(token), policies: linkIds(token.policies), roles: linkIds(token.roles) };
}

/** Encodes references for a request. References by name have an empty ID. */
export function wireReferences(references: readonly AclReference[]): LinksMessage {
	return references.map((each) => ("id" in each ? { id: each.id, name: "" } : { id: "", name: each.name }));
}

/** Returns links to the policies that are generated from templated policies. */
function templateLinks({ templatedPolicies }: Pick<AclGrants, "templatedPolicies">): readonly AclLink[] {
	return generatePolicies({ serviceIdentities: [], nodeIdentities: [], templatedPolicies });
}

/**
 * Drops the links to generated policies. They are recognized by their IDs, which are longer than a UUID's 36
 * characters.
 */
function withoutGeneratedLinks(links: LinksMessage): readonly AclLink[] {
	return (links ?? []).filter(({ id }) => id.length <= 36);
}

function linkIds(links: LinksMessage): readonly string[] {
	return (links ?? []).map(({ id }) => id);
}

export function encodeTokenUses(tokens: readonly TokenUses[]): WireTokenUses {
	return tokens.map(({ accessorId, address, uses }) => ({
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

export function decodeTokenUses(tokens: WireTokenUses): readonly TokenUses[] {
	return (tokens ?? []).map(({ AccessorID, Address, Uses }) => ({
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
