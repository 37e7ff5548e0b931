/** The kinds of things that rules protect. */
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
export type Access = "read" | "list" | "write";

/** The permission that a route or RPC method needs. It is declared with the route. */
export interface Permission {
	readonly resource: Resource;
	readonly access: Access;
}

/** Decides whether a request is allowed. It is built from the request's token. */
export interface Authorizer {
	/**
	 * `name` is the key, service or node that the request is about. It is empty for a resource without names, such as
	 * `operator`.
	 */
	allows(permission: Permission, name: string): boolean;
	/** Returns whether all keys that begin with `prefix` may be deleted, including keys that do not exist yet. */
	allowsTree(prefix: string): boolean;
}

/** Allows everything. Used while ACLs are disabled. */
export const allowAll: Authorizer = { allows: () => true, allowsTree: () => true };
