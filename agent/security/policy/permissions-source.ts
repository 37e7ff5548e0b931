import type { Authorizer } from "./authorizer.ts";

/** The rights of a request's token, and the ID under which it may be shown. */
export interface TokenPermissions {
	/** May be shown and logged, unlike the secret. Empty while ACLs are off. */
	readonly accessorId: string;
	/** Tokens with the same policies have the same object, so that lists filtered with it can be shared. */
	readonly permissions: Authorizer;
}

/**
 * Finds the rights of tokens. A server finds them in its state and returns them immediately; a client agent may have to ask a server.
 * An empty secret stands for the anonymous token. Fails with `ACL_NOT_FOUND` (403 `ACL not found`) for an unknown or expired secret.
 */
export interface PermissionsSource {
	permissionsOf(secret: string): TokenPermissions | Promise<TokenPermissions>;
}
