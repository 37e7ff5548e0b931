import type { AclTokenRecord } from "./acl/records.ts";
import type { Tables } from "./tables.ts";

/** Options for restoring a snapshot in a secure cluster, which keeps its current enrollment. */
export interface KeptEnrollment {
	/** Accessor ID of the management token that requested the restore. Empty if the caller used another kind of token. */
	readonly accessorId: string;
}

/**
 * Returns the tables of a restored snapshot, but with the current CAs, agents and join tokens. This way, an old
 * snapshot cannot bring back removed agents or used join tokens, and a snapshot from another cluster cannot change who
 * belongs to this one.
 *
 * The agents keep their ACL tokens, and so does the operator. Agent tokens in the snapshot that no longer belong to an
 * agent are deleted.
 */
export function withKeptEnrollment(restored: Tables, present: Tables, { accessorId }: KeptEnrollment): Tables {
	if (present.enrollment.get().value === undefined) return restored;

	const previousAgents = [...restored.enrollment.admissions(), ...present.enrollment.admissions()];
	for (const id of previousAgents.flatMap((each) => each.accessorIds)) restored.acl.tokens.unload(id);

	const agents = present.enrollment.admissions().filter(({ isRemoved }) => !isRemoved);
	const kept = [...agents.flatMap((each) => each.accessorIds), ...(accessorId === "" ? [] : [accessorId])];
	for (const id of kept) {
		const token = present.acl.tokens.get(id).value;
		if (token !== undefined) replaceToken(restored, token);
	}
	restored.acl.keepBootstrap(present.acl.bootstrapIndex);

	const hasCa = present.authority.get().value !== undefined;
	return { ...restored, enrollment: present.enrollment, ...(hasCa ? { authority: present.authority } : {}) };
}

function replaceToken({ acl }: Tables, token: AclTokenRecord): void {
	const sameSecret = acl.tokens.withSecret(token.secretId).value;
	if (sameSecret !== undefined) acl.tokens.unload(sameSecret.accessorId);
	acl.tokens.unload(token.accessorId);
	acl.tokens.load(token);
}
