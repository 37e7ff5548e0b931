import { policyHash, roleHash, tokenHash } from "../security/policy/index.ts";
import type { AclPolicyRecord } from "../state/index.ts";
import {
	contentOf,
	type LinksMessage,
	type PolicyMessage,
	type RoleMessage,
	type TokenMessage,
	tokenMsgpack,
	withoutHash,
} from "../structs/index.ts";
import type { AclLink, AclReference, AclRole, AclRoleInput, AclToken, AclTokenInput } from "./acl-endpoints.ts";

/** Returns a policy as answers and messages between agents have it. */
export function policyMessage(policy: AclPolicyRecord): PolicyMessage {
	return { ...policy, hash: policyHash(policy) };
}

/** Works like `policyMessage`. `generated` are further links, which do not change the hash. */
export function roleMessage(role: AclRole, generated: readonly AclLink[] = []): RoleMessage {
	const hash = roleHash({ ...role, policies: idsOf(role.policies) });
	return { ...role, policies: orNull([...role.policies, ...generated]), hash };
}

/** Works like `roleMessage`. */
export function tokenMessage(token: AclToken, generated: readonly AclLink[] = []): TokenMessage {
	const hash = tokenHash({ ...token, policies: idsOf(token.policies), roles: idsOf(token.roles) });
	return { ...token, policies: orNull([...token.policies, ...generated]), roles: orNull(token.roles), hash };
}

/** Returns the role that a client or another agent asks to store. */
export function requestedRole(message: RoleMessage): AclRoleInput {
	return { ...contentOf(withoutHash(message)), policies: referencesOf(message.policies) };
}

/** Works like `requestedRole`. An absent `authMethod` stays absent, because it then keeps its value. */
export function requestedToken(given: Partial<TokenMessage>): AclTokenInput {
	const { authMethod: _, ...empty } = tokenMsgpack.zero;
	const { createdMs: __, expiresAfterMs = 0, ...token } = contentOf(withoutHash({ ...empty, ...given }));
	const input = { ...token, policies: referencesOf(token.policies), roles: referencesOf(token.roles) };
	return expiresAfterMs === 0 ? input : { ...input, expiresAfterMs };
}

/** The ID has priority, because clients send back both after the name has changed. */
function referencesOf(links: LinksMessage): readonly AclReference[] {
	return (links ?? []).map(({ id, name }) => (id === "" ? { name } : { id }));
}

function idsOf(links: readonly AclLink[]): readonly string[] {
	return links.map(({ id }) => id);
}

function orNull(links: readonly AclLink[]): LinksMessage {
	return links.length === 0 ? null : links;
}
