import type { TimelineKind } from "../../lib/api/index.ts";

/** One change to the state. `lib/api/timeline.ts` describes the fields. */
export interface ChangeRecord {
	readonly index: number;
	/** Position among the changes of the same write. */
	readonly order: number;
	/** Milliseconds since the Unix epoch, like `firstMs`. */
	readonly timeMs: number;
	readonly kind: TimelineKind;
	readonly node?: string;
	readonly serviceName?: string;
	readonly serviceId?: string;
	readonly checkId?: string;
	readonly checkName?: string;
	readonly key?: string;
	readonly session?: string;
	/** Null if the object existed, but its value is unknown. */
	readonly before?: string | null | undefined;
	readonly after?: string | null | undefined;
	readonly output?: string;
	readonly author?: string;
	readonly note?: string;
	readonly changes?: number;
	readonly firstMs?: number;
}

/** A change that has not been added to the timeline yet. */
export type NewChange = { -readonly [Field in keyof ChangeRecord]: ChangeRecord[Field] };

/** Filters the timeline. An absent field matches everything. Names are case-insensitive. */
export interface TimelineQuery {
	readonly sinceMs?: number;
	/** Includes the checks of the nodes on which the service has instances. */
	readonly service?: string;
	readonly node?: string;
	/** A key, or a prefix. */
	readonly key?: string;
	readonly session?: string;
	readonly kinds?: readonly string[];
	/** Words that must all occur in the names, the output, the author or the note. */
	readonly search?: string;
	/** Selects only changes before this one. */
	readonly before?: { readonly index: number; readonly order: number };
	readonly limit: number;
}

export interface TimelineRecord {
	/** The timeline has no changes from before this time. Undefined if no change has been recorded yet. */
	readonly sinceMs: number | undefined;
	/** Newest first. */
	readonly changes: readonly ChangeRecord[];
	/** The last change on this page, as `index.order`. Set only if older changes also match. */
	readonly next?: string | undefined;
}

/** The part of the timeline that one snapshot record holds. */
export interface TimelineSnapshot {
	readonly sinceMs?: number;
	readonly changes?: readonly ChangeRecord[];
	/** The leader as of the last leader change. */
	readonly leader?: string;
	/** Each service and node with the time of its last change. */
	readonly lastChanged?: readonly (readonly [string, number])[];
}
