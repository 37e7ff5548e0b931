import { policyHash, roleHash, tokenHash } from "../security/policy/index.ts";
import type { AclPolicyRecord } from "../state/index.ts";
import {
	type LinksMessage,
	type PolicyMessage,
	type RoleMessage,
	recordContent,
	type TokenMessage,
	tokenMsgpack,
	withoutHash,
} from "../structs/index.ts";
import type { AclLink, AclReference, AclRole, AclRoleInput, AclToken, AclTokenInput } from "./acl-endpoints.ts";

/** Converts a policy to the form used in responses and in messages between agents. */
export function policyMessage(policy: AclPolicyRecord): PolicyMessage {
	return { ...policy, hash: policyHash(policy) };
}

/** Converts a role, like `policyMessage`. The `generated` links are appended without affecting the hash. */
export function roleMessage(role: AclRole, generated: readonly AclLink[] = []): RoleMessage {
	const hash = roleHash({ ...role, policies: linkIds(role.policies) });
	return { ...role, policies: nullIfEmpty([...role.policies, ...generated]), hash };
}

/** Converts a token, like `roleMessage`. */
export function tokenMessage(token: AclToken, generated: readonly AclLink[] = []): TokenMessage {
	const hash = tokenHash({ ...token, policies: linkIds(token.policies), roles: linkIds(token.roles) });
	return { ...token, policies: nullIfEmpty([...token.policies, ...generated]), roles: nullIfEmpty(token.roles), hash };
}

/** Returns the role that a client or another agent asks to store. */
export function requestedRole(message: RoleMessage): AclRoleInput {
	return { ...recordContent(withoutHash(message)), policies: toReferences(message.policies) };
}

/**
 * Returns the token to store, like `requestedRole`. An absent `authMethod` stays absent, so that the stored value is
 * kept.
 */
export function requestedToken(message: Partial<TokenMessage>): AclTokenInput {
	const { authMethod: _, ...empty } = tokenMsgpack.zero;
	const { createdMs: __, expiresAfterMs = 0, ...token } = recordContent(withoutHash({ ...empty, ...message }));
	const input = { ...token, policies: toReferences(token.policies), roles: toReferences(token.roles) };
	return expiresAfterMs === 0 ? input : { ...input, expiresAfterMs };
}

/** Prefers the ID to the name, because clients send both back, even after the name has changed. */
function toReferences(links: LinksMessage): readonly AclReference[] {
	return (links ?? []).map(({ id, name }) => (id === "" ? { name } : { id }));
}

function linkIds(links: readonly AclLink[]): readonly string[] {
	return links.map(({ id }) => id);
}

function nullIfEmpty(links: readonly AclLink[]): LinksMessage {
	return links.length === 0 ? null : links;
}
