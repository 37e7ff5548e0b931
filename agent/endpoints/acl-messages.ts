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

/**
 * Converts a role to the form used in responses and in messages between agents. `generated` holds links to policies
 * that are generated rather than stored, such as templated ones. They are appended without affecting the hash.
 */
export function roleMessage(role: AclRole, generated: readonly AclLink[] = []): RoleMessage {
	const hash = roleHash({ ...role, policies: linkIds(role.policies) });
	return { ...role, policies: nullIfEmpty([...role.policies, ...generated]), hash };
}

/** Converts a token, like `roleMessage`. */
export function tokenMessage(token: AclToken, generated: readonly AclLink[] = []): TokenMessage {
	const hash = tokenHash({ ...token, policies: linkIds(token.policies), roles: linkIds(token.roles) });
	return { ...token, policies: nullIfEmpty([...token.policies, ...generated]), roles: nullIfEmpty(token.roles), hash };
}

/** Converts a role that a client or another agent sent to the input of `setRole`. */
export function toRoleInput(message: RoleMessage): AclRoleInput {
	return { ...recordContent(withoutHash(message)), policies: toReferences(message.policies) };
}

/**
 * Converts a token that a client or another agent sent to the input of `setToken`. Missing fields get their zero
 * values, except for `authMethod`: it stays absent, so that the stored value is kept.
 */
export function toTokenInput(message: Partial<TokenMessage>): AclTokenInput {
	const { authMethod: _, ...zeroValues } = tokenMsgpack.zero;
	const { createdMs: __, expiresAfterMs = 0, ...token } = recordContent(withoutHash({ ...zeroValues, ...message }));
	const input = { ...token, policies: toReferences(token.policies), roles: toReferences(token.roles) };
	return expiresAfterMs === 0 ? input : { ...input, expiresAfterMs };
}

/**
 * Converts links to references. If a link has both an ID and a name, the ID is used, because clients send back the
 * links that they read earlier, and the name may have changed since.
 */
function toReferences(links: LinksMessage): readonly AclReference[] {
	return (links ?? []).map(({ id, name }) => (id === "" ? { name } : { id }));
}

function linkIds(links: readonly AclLink[]): readonly string[] {
	return links.map(({ id }) => id);
}

function nullIfEmpty(links: readonly AclLink[]): LinksMessage {
	return links.length === 0 ? null : links;
}
