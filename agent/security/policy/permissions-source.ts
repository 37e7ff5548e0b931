import type { Authorizer } from "./authorizer.ts";

/** The permissions of a request's token, and the token's accessor ID. */
export interface TokenPermissions {
	/** Safe to display and log, unlike the secret. Empty while ACLs are disabled. */
	readonly accessorId: string;
	/** Tokens with the same policies share this object, so that lists filtered with it can be shared. */
	readonly permissions: Authorizer;
}

/**
 * Looks up the permissions of tokens. A server finds them in its state and returns them immediately; a client agent may
 * have to query a server. An empty secret means the anonymous token. Fails with `ACL_NOT_FOUND` (403 `ACL not found`)
 * for an unknown or expired secret.
 */
export interface PermissionsSource {
	getPermissions(secret: string): TokenPermissions | Promise<TokenPermissions>;
}
