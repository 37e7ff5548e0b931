import type { AclTokenRecord } from "./acl/records.ts";
import type { Tables } from "./tables.ts";

/** Options for restoring a snapshot in a secure cluster, where it does not replace the enrollment. */
export interface KeptEnrollment {
	/** Accessor ID of the management token with which the snapshot is restored; empty if it was another one. */
	readonly accessorId: string;
}

/**
 * Returns the tables of a restored snapshot, but with the authorities, agents and join tokens of the present ones. An old snapshot can therefore
 * not bring back agents that were removed or join tokens that were used, and one of another cluster does not replace who belongs to this one.
 *
 * The agents keep their tokens, and those in the snapshot that belong to no agent any more are deleted. The operator keeps the own token.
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
