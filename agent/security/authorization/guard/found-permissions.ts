import type { MaybeLater } from "../../../../lib/async/in-slices.ts";
import type { PermissionsSource, TokenPermissions } from "../../policy/index.ts";

/** The rights of tokens as a server finds them, in its own state or in the primary datacenter. */
export interface ServerPermissions extends PermissionsSource {
	/** Whether refusals are only counted. Each request must then ask for its rights, so that it is counted, too. */
	readonly countsOnly?: boolean;
	/** Returns a promise only while the primary datacenter is asked about a token. */
	permissionsOf(secret: string): MaybeLater<FoundPermissions>;
	/** Returns whether rights that `permissionsOf` found are still up to date. This is cheaper than another look-up. */
	isCurrent(found: FoundPermissions): boolean;
	/** Calls `onChange` once, soon after a token no longer has the rights that were found for it. The returned function ends this. */
	whenChanged(secret: string, found: FoundPermissions, onChange: () => void): () => void;
}

export interface FoundPermissions extends TokenPermissions {
	/** When the rights have to be looked up again; `Infinity` for a token of this datacenter that does not expire. */
	readonly expiresMs: number;
	/** Increases with every change of an ACL table. */
	readonly generation: number;
}
