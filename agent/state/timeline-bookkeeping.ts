import { routeKeys } from "../../lib/routes/keys.ts";
import type { ChangeRecord, TimelineQuery } from "./timeline-records.ts";

const ownSessionName = /^disco deploy | of disco's balancers$/;

/**
 * Returns whether a change concerns only the keys, locks and sessions that disco uses for its own coordination. A write
 * with a note does not count, because it is meant for people: for example, the result of a deployment or the start of
 * an outage.
 */
export function isBookkeeping({ kind, key, note, before, after }: ChangeRecord): boolean {
	if (kind === "session") return ownSessionName.test(after ?? before ?? "");
	return key?.startsWith(routeKeys.state) === true && (kind === "lock" || note === undefined);
}

/** Returns whether a query explicitly selects a session or disco's own keys. */
export function asksForBookkeeping({ key, session }: TimelineQuery): boolean {
	return session !== undefined || key?.startsWith(routeKeys.state) === true;
}
