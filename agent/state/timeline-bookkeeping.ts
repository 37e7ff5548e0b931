import { routeKeys } from "../../lib/routes/keys.ts";
import type { ChangeRecord, TimelineQuestion } from "./timeline-records.ts";

const ownSessionName = /^disco deploy | of disco's balancers$/;

/**
 * Returns whether a change concerns only the keys, locks and sessions with which disco coordinates itself. A write with
 * a note is meant for people, such as the result of a deployment or the start of an outage.
 */
export function isBookkeeping({ kind, key, note, before, after }: ChangeRecord): boolean {
	if (kind === "session") return ownSessionName.test(after ?? before ?? "");
	return key?.startsWith(routeKeys.state) === true && (kind === "lock" || note === undefined);
}

export function asksForBookkeeping({ key, session }: TimelineQuestion): boolean {
	return session !== undefined || key?.startsWith(routeKeys.state) === true;
}
