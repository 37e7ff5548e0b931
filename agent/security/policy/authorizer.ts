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

/** Answers whether a request is allowed. It is made from the token of the request. */
export interface Authorizer {
	/** `name` is the key, service or node of the request; empty for a resource without names (operator). */
	allows(permission: Permission, name: string): boolean;
	/** Returns whether all keys that begin with `prefix` may be deleted, including keys that do not exist yet. */
	allowsTree(prefix: string): boolean;
}

/** Allows everything. It is used while ACLs are off. */
export const allowAll: Authorizer = { allows: () => true, allowsTree: () => true };
