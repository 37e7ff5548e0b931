import type { AclTokenRecord } from "./acl/records.ts";
import type { Tables } from "./tables.ts";

/** Options for restoring a snapshot in a secure cluster, which keeps its current enrollment. */
export interface KeptEnrollment {
	/** Accessor ID of the management token that requested the restore. Empty if the caller used another kind of token. */
	readonly accessorId: string;
}

/**
 * Returns the tables of a restored snapshot, but with the current enrollment: the CAs, agents and join tokens. This
 * way, an old snapshot cannot bring back removed agents or used join tokens, and a snapshot from another cluster cannot
 * change which agents belong to this one.
 *
 * The current agents keep their ACL tokens, and so does the operator who requested the restore. Agent tokens in the
 * snapshot that no longer belong to an agent are deleted.
 */
export function withKeptEnrollment(restored: Tables, current: Tables, { accessorId }: KeptEnrollment): Tables {
	if (current.enrollment.get().value === undefined) return restored;

	// Remove all agent tokens from the restored tables. Those that are still in use are added back below.
	const knownAgents = [...restored.enrollment.admissions(), ...current.enrollment.admissions()];
	for (const id of knownAgents.flatMap((each) => each.accessorIds)) restored.acl.tokens.unload(id);

	const agents = current.enrollment.admissions().filter(({ isRemoved }) => !isRemoved);
	const operatorTokenIds = accessorId === "" ? [] : [accessorId];
	const keptTokenIds = [...agents.flatMap((each) => each.accessorIds), ...operatorTokenIds];
	for (const id of keptTokenIds) {
		const token = current.acl.tokens.get(id).value;
		if (token !== undefined) replaceToken(restored, token);
	}
	restored.acl.inheritBootstrapIndex(current.acl.bootstrapIndex);

	// The `authority` table holds the datacenter's CA, which is separate from the enrollment's CAs.
	const hasCa = current.authority.get().value !== undefined;
	const currentCa = hasCa ? { authority: current.authority } : {};
	return { ...restored, enrollment: current.enrollment, ...currentCa };
}

/** Adds a token to the tables, after removing any token that has the same secret or the same accessor ID. */
function replaceToken({ acl }: Tables, token: AclTokenRecord): void {
	const sameSecret = acl.tokens.withSecret(token.secretId).value;
	if (sameSecret !== undefined) acl.tokens.unload(sameSecret.accessorId);
	acl.tokens.unload(token.accessorId);
	acl.tokens.load(token);
}
