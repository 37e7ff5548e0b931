import type { MaybePromise } from "../../../../lib/async/in-slices.ts";
import type { ResultFilters } from "../../../endpoints/index.ts";
import type { StateStore } from "../../../state/index.ts";
import { type Permission, permissionDenied, type TokenPermissions } from "../../policy/index.ts";

/** Facts that the rules need in addition to the request. */
export interface RuleDependencies {
	/** This server's state. Some rules need it, for example to find the node that a session belongs to. */
	readonly state: StateStore;
	/** Compiles the expressions of `?filter=`. */
	readonly filters: ResultFilters;
	/** Whether listing keys needs `key:list` on the prefix (`acl.enable_key_list_policy`). */
	readonly keyListPolicy: boolean;
	/** Whether to behave like Consul, which never marks a list as filtered for a caller without a token. */
	readonly compat?: boolean;
	/**
	 * Returns the permissions of the requester's token. In a dry run, it returns the permissions that are being tested
	 * instead.
	 */
	readonly requesterPermissions: (secret: string) => MaybePromise<TokenPermissions>;
	/** Returns the permissions of a token that is stored in the state, such as a prepared query's token. */
	readonly getPermissions: (secret: string) => MaybePromise<TokenPermissions>;
}

/** The sender of a request, with its permissions. */
export class Requester implements TokenPermissions {
	readonly accessorId: string;
	readonly permissions: TokenPermissions["permissions"];
	/** Whether the request has a token. Anonymous requests are not told whether hidden entries exist. */
	readonly hasToken: boolean;
	readonly deps: RuleDependencies;

	constructor({ accessorId, permissions }: TokenPermissions, hasToken: boolean, deps: RuleDependencies) {
		this.accessorId = accessorId;
		this.permissions = permissions;
		this.hasToken = hasToken;
		this.deps = deps;
	}

	/** The token's description, or its accessor ID if the description is empty. */
	get name(): string {
		return this.deps.state.acl.tokens.get(this.accessorId).value?.description || this.accessorId;
	}

	may(permission: Permission, name: string): boolean {
		return this.permissions.allows(permission, name);
	}

	/** Fails with `PERMISSION_DENIED` unless the requester has the permission. */
	require(permission: Permission, name = ""): void {
		if (!this.permissions.allows(permission, name)) throw permissionDenied(this.accessorId, permission, name);
	}

	/** Requires the permission to delete all keys that begin with `prefix`. */
	requireTree(prefix: string): void {
		if (!this.permissions.allowsTree(prefix)) throw permissionDenied(this.accessorId, keyWrite, prefix);
	}
}

export const keyRead: Permission = { resource: "key", access: "read" };
export const keyList: Permission = { resource: "key", access: "list" };
export const keyWrite: Permission = { resource: "key", access: "write" };
export const nodeRead: Permission = { resource: "node", access: "read" };
export const nodeWrite: Permission = { resource: "node", access: "write" };
export const serviceRead: Permission = { resource: "service", access: "read" };
export const serviceWrite: Permission = { resource: "service", access: "write" };
export const sessionRead: Permission = { resource: "session", access: "read" };
export const sessionWrite: Permission = { resource: "session", access: "write" };
export const eventRead: Permission = { resource: "event", access: "read" };
export const eventWrite: Permission = { resource: "event", access: "write" };
export const queryRead: Permission = { resource: "query", access: "read" };
export const queryWrite: Permission = { resource: "query", access: "write" };
export const operatorRead: Permission = { resource: "operator", access: "read" };
export const operatorWrite: Permission = { resource: "operator", access: "write" };
export const keyringRead: Permission = { resource: "keyring", access: "read" };
export const keyringWrite: Permission = { resource: "keyring", access: "write" };
export const agentRead: Permission = { resource: "agent", access: "read" };
export const aclRead: Permission = { resource: "acl", access: "read" };
export const aclWrite: Permission = { resource: "acl", access: "write" };
