/** The kinds of objects that ACL rules protect. */
export type Resource =
	| "agent"
	| "acl"
	| "event"
	| "key"
	| "keyring"
	| "node"
	| "operator"
	| "query"
	| "service"
	| "session";
/** The kind of access that a request needs. `list` applies only to keys. */
export type Access = "read" | "list" | "write";

/**
 * A kind of access to a resource, such as `key:write`. Each HTTP route and RPC method declares the one that it needs.
 */
export interface Permission {
	readonly resource: Resource;
	readonly access: Access;
}

/** Decides whether a request is allowed. It is built from the request's token. */
export interface Authorizer {
	/**
	 * Returns whether the permission is granted for `name`, which is the key, service or node that the request is about.
	 * The name is empty for a resource without names, such as `operator`.
	 */
	allows(permission: Permission, name: string): boolean;
	/** Returns whether all keys that begin with `prefix` may be deleted, including keys that do not exist yet. */
	allowsTree(prefix: string): boolean;
	/** Returns whether a `deny` rule can hide keys that begin with `prefix`. An authorizer without rules lacks this. */
	deniesInTree?(prefix: string): boolean;
}

/** Allows everything. Used while ACLs are disabled. */
export const allowAll: Authorizer = { allows: () => true, allowsTree: () => true };
