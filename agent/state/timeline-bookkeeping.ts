import { balancerSessionSuffix, deploySessionPrefix } from "../../protocol/api/matched-texts.ts";
import { routeKeys } from "../../protocol/routes/keys.ts";
import type { ChangeRecord, TimelineQuery } from "./timeline-records.ts";

/** Returns whether disco itself has created a session, such as "DNS records of disco's balancers". */
function isInternalSession(name: string): boolean {
	return name.startsWith(deploySessionPrefix) || name.endsWith(balancerSessionSuffix);
}

/**
 * Returns whether a change concerns only the keys, locks and sessions that disco uses for its own coordination. The
 * timeline hides such changes by default. A key write with a note does not count, because it is meant for people: for
 * example, the result of a deployment or the start of an outage.
 */
export function isBookkeeping({ kind, key, note, before, after }: ChangeRecord): boolean {
	// For a session, `before` or `after` holds its name.
	if (kind === "session") return isInternalSession(after ?? before ?? "");

	const isInternalKey = key?.startsWith(routeKeys.state) === true;
	return isInternalKey && (kind === "lock" || note === undefined);
}

/**
 * Returns whether a query explicitly selects a session or disco's own keys, in which case bookkeeping is not hidden.
 */
export function selectsBookkeeping({ key, session }: TimelineQuery): boolean {
	return session !== undefined || key?.startsWith(routeKeys.state) === true;
}
