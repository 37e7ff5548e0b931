import type { Timeline, TimelineKind } from "../protocol/api/index.ts";
import { type ReadOptions, type ReadResult, read } from "./http/read.ts";
import { type Requester, v1 } from "./http/request.ts";

export interface TimelineOptions extends ReadOptions {
	/** Return only changes after this time (RFC 3339), or within this duration, such as `1h`. */
	readonly since?: string;
	/** Return only changes to this service, its instances and their checks. */
	readonly service?: string;
	readonly node?: string;
	/** Return only changes to keys with this prefix. */
	readonly key?: string;
	readonly session?: string;
	readonly kinds?: readonly TimelineKind[];
	/** Search words. Each must appear in a change's names, check output, author or note. */
	readonly search?: string;
	/** Maximum number of entries: 200 by default, at most 1,000. */
	readonly limit?: number;
	/** Return only entries that are older than this cursor, which is the `Next` value of the previous page. */
	readonly after?: string;
}

/** `/v1/disco/timeline`: what changed, when, and who did it. Specific to disco. */
export interface TimelineClient {
	changes(options?: TimelineOptions): Promise<ReadResult<Timeline>>;
}

export function createTimelineClient(requester: Requester): TimelineClient {
	return {
		changes: ({ since, service, node, key, session, kinds, search, limit, after, ...options } = {}) =>
			read(requester, v1("disco", "timeline"), options, {
				since,
				service,
				node,
				key,
				session,
				search,
				limit,
				after,
				kind: kinds?.join(","),
			}),
	};
}
