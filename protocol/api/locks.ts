/** A session with the keys that it has locked: an entry of `/v1/disco/locks`. */
export interface SessionLocks {
	readonly ID: string;
	readonly Name: string;
	readonly Node: string;
	/** Whether the keys are released or deleted when the session ends. */
	readonly Behavior: "release" | "delete";
	/** A duration such as `15s`; empty if the session does not expire. */
	readonly TTL: string;
	/** How long the lock cannot be acquired after the session ends, in nanoseconds. */
	readonly LockDelay: number;
	/** RFC 3339; empty if it is unknown. */
	readonly CreatedAt: string;
	/** When the session expires unless it is renewed; empty if it has no TTL or if the time is unknown. */
	readonly ExpiresAt: string;
	/** The keys that the session has locked, limited to the first 1,000. */
	readonly Keys: readonly string[];
}
