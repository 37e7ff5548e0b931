import type { MaybePromise } from "../../../../lib/async/in-slices.ts";
import type { PermissionsSource, TokenPermissions } from "../../policy/index.ts";

/** Resolves the permissions of tokens on a server, from its own state or from the primary datacenter. */
export interface ServerPermissions extends PermissionsSource {
	/**
	 * Whether denials are only counted instead of enforced. Every request must then look up its permissions, so that it
	 * is counted.
	 */
	readonly countsOnly?: boolean;
	/** Returns a promise only if the lookup has to wait, for example for the primary datacenter. */
	permissionsOf(secret: string): MaybePromise<FoundPermissions>;
	/** Returns whether a result of `permissionsOf` is still up to date. This is cheaper than another lookup. */
	isCurrent(found: FoundPermissions): boolean;
	/**
	 * Calls `onChange` once, soon after the token's permissions stop matching `found`. Returns a function that
	 * unsubscribes.
	 */
	whenChanged(secret: string, found: FoundPermissions, onChange: () => void): () => void;
}

export interface FoundPermissions extends TokenPermissions {
	/** When the permissions must be looked up again; `Infinity` for a token of this datacenter that never expires. */
	readonly expiresMs: number;
	/** Increases with every change to an ACL table. */
	readonly generation: number;
}
