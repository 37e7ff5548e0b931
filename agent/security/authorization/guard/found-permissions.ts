import type { MaybePromise } from "../../../../lib/async/in-slices.ts";
import type { PermissionsSource, TokenPermissions } from "../../policy/index.ts";

/** Resolves the permissions of tokens on a server, from its own state or from the primary datacenter. */
export interface ServerPermissions extends PermissionsSource {
	/**
	 * Whether denials are only counted instead of enforced, as happens while an open cluster is being secured. Responses
	 * must then not be served from a cache, because each request has to pass through the permission check to be counted.
	 */
	readonly countsOnly?: boolean;
	/** Returns a promise only if the lookup has to wait, for example for the primary datacenter. */
	getPermissions(secret: string): MaybePromise<FoundPermissions>;
	/** Returns whether a result of `getPermissions` is still up to date. This is cheaper than another lookup. */
	isCurrent(found: FoundPermissions): boolean;
	/**
	 * Calls `onChange` once, soon after the token's permissions stop matching `found`. Returns a function that
	 * unsubscribes.
	 */
	whenChanged(secret: string, found: FoundPermissions, onChange: () => void): () => void;
}

/**
 * The result of looking up a token's permissions, with the data that is needed to tell whether it is still up to date.
 */
export interface FoundPermissions extends TokenPermissions {
	/** When the permissions must be looked up again; `Infinity` for a token of this datacenter that never expires. */
	readonly expiresMs: number;
	/** A counter that increases with every change to an ACL table, as it was at the time of the lookup. */
	readonly generation: number;
}
