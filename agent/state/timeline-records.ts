import type { TimelineKind } from "../../protocol/api/index.ts";

/** One change to the state. `protocol/api/timeline.ts` describes the fields. */
export interface ChangeRecord {
	readonly index: number;
	/** Position among the changes of the same write. */
	readonly order: number;
	/** The time of the change, in milliseconds since the Unix epoch. */
	readonly timeMs: number;
	readonly kind: TimelineKind;
	readonly node?: string;
	readonly serviceName?: string;
	readonly serviceId?: string;
	readonly checkId?: string;
	readonly checkName?: string;
	readonly key?: string;
	readonly session?: string;
	/** The value before the change. Absent if the object was created, and null if it existed but its value is unknown. */
	readonly before?: string | null | undefined;
	/** The value after the change. Absent if the object was removed, and null if it exists but its value is unknown. */
	readonly after?: string | null | undefined;
	readonly output?: string;
	/** Says which of the two statuses is `critical` only because the check had no result yet. */
	readonly starting?: "before" | "after" | undefined;
	/** Set if an instance or node was removed: the last status of its checks, or `starting`, by check ID. */
	readonly checks?: Readonly<Record<string, string>> | undefined;
	/** Set if an instance was removed from a failed node that stays, so that it was not lost with the node. */
	readonly isDeregistered?: boolean | undefined;
	readonly author?: string;
	readonly note?: string;
	/** Set if the entry summarizes several changes (to a flapping object, or to many keys in one write): their number. */
	readonly changes?: number;
	/** Set if the entry summarizes the changes to a flapping object: the time of the first one. */
	readonly firstMs?: number;
}

/** A mutable `ChangeRecord`, used while a change is being prepared for the timeline. */
export type NewChange = { -readonly [Field in keyof ChangeRecord]: ChangeRecord[Field] };

/** Filters the timeline. An absent field matches everything. Names are case-insensitive. */
export interface TimelineQuery {
	readonly sinceMs?: number;
	/** Selects the changes to a service, including changes to the nodes on which it has instances and to their checks. */
	readonly service?: string;
	readonly node?: string;
	/** A key, or a prefix. */
	readonly key?: string;
	readonly session?: string;
	readonly kinds?: readonly string[];
	/** Words that must all occur in the names, the output, the author or the note. */
	readonly search?: string;
	/** Selects only changes that are older than the one at this position. Used for pagination. */
	readonly before?: { readonly index: number; readonly order: number };
	readonly limit: number;
}

/** One page of the timeline. */
export interface TimelineRecord {
	/** The timeline has no changes from before this time. Undefined if no change has been recorded yet. */
	readonly sinceMs: number | undefined;
	/** Newest first. */
	readonly changes: readonly ChangeRecord[];
	/**
	 * The cursor for the next page: the last change on this page, as `index.order`. Set only if older changes also match.
	 */
	readonly next?: string | undefined;
}

/** The part of the timeline that one snapshot record holds. */
export interface TimelineSnapshot {
	readonly sinceMs?: number;
	readonly changes?: readonly ChangeRecord[];
	/** The name of the most recently recorded leader. */
	readonly leader?: string;
	/** Each service and node with the time of its last change. */
	readonly lastChanged?: readonly (readonly [string, number])[];
}
