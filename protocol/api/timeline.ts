/** The kind of object that a change is about. */
export type TimelineKind = "check" | "service" | "node" | "key" | "lock" | "session" | "leader";

/**
 * One change in the response of `/v1/disco/timeline`. `Before` is absent if the object was created, and `After` is
 * absent if it was removed. Depending on `Kind`, they hold a check's status, a service's address and tags, a node's
 * address, a key's value, the session that holds a lock, a session's name, or the leader's node. A key's value is null
 * if its history is not kept, if it is not text, or if it exceeds 1 KiB.
 */
export interface TimelineEntry {
	/**
	 * The entry's ID and sort key: the log index, a dot, and the entry's position among the changes of the same write.
	 */
	readonly ID: string;
	/** RFC 3339 in UTC, with milliseconds. */
	readonly Time: string;
	readonly Kind: TimelineKind;
	readonly Node?: string;
	/** The service that a check or instance belongs to. */
	readonly ServiceName?: string;
	readonly ServiceID?: string;
	readonly CheckID?: string;
	readonly CheckName?: string;
	/**
	 * The key that changed. If one write changed many keys, this is their directory followed by `*`, and `Changes` is the
	 * number of keys.
	 */
	readonly Key?: string;
	readonly Session?: string;
	readonly Before?: string | null;
	readonly After?: string | null;
	/** The first line of the check's output. */
	readonly Output?: string;
	/**
	 * Set if the status in `Before` or `After` is `critical` only because the check had no result yet.
	 */
	readonly Starting?: "before" | "after";
	/**
	 * Set if an instance or node was removed: the last status of up to eight of its checks, or `starting`, by check ID.
	 * An instance has those of its node too. Older servers do not report this.
	 */
	readonly Checks?: Readonly<Record<string, string>>;
	/** Set if an instance was removed from a failed node that stays, so that it was not lost with the node. */
	readonly IsDeregistered?: boolean;
	/** Who made the change, if known. */
	readonly Author?: string;
	/** The note that the author attached to the change. */
	readonly Note?: string;
	/**
	 * Set if the entry summarizes many changes to a flapping object: the number of changes. `Time` is then the time of
	 * the last one.
	 */
	readonly Changes?: number;
	/** The time of the first change that the entry summarizes. */
	readonly FirstTime?: string;
}

/** The response of `/v1/disco/timeline`. */
export interface Timeline {
	/** The list has no changes from before this time. Absent if the server has not recorded any change yet. */
	readonly HistorySince?: string;
	/** Newest first. */
	readonly Entries: readonly TimelineEntry[];
	/** Set if there may be older entries. Pass it as the `after` parameter to read them. */
	readonly Next?: string;
}

const leaderlessPrefix = "nothing was recorded since ";

/** Returns the note of a `leader` entry that ends a long time without a leader, in which nothing was recorded. */
export function leaderlessNote(sinceMs: number): string {
	return leaderlessPrefix + new Date(sinceMs).toISOString();
}

/** Returns the earliest start of the time without a leader that an entry ends, or undefined for any other entry. */
export function leaderlessSinceMs({ Kind, Note = "" }: Pick<TimelineEntry, "Kind" | "Note">): number | undefined {
	const sinceMs = Date.parse(Note.slice(leaderlessPrefix.length));
	return Kind === "leader" && Note.startsWith(leaderlessPrefix) && !Number.isNaN(sinceMs) ? sinceMs : undefined;
}
