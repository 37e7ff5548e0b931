import { tryParseDurationMs } from "../../../lib/duration.ts";
import type { TimelineKind } from "../../../protocol/api/index.ts";
import type { ChangeRecord, TimelineQuery } from "../../endpoints/index.ts";
import { badRequest } from "../handler/failures.ts";
import { readOptions } from "../handler/read-options.ts";
import { json, type Reply } from "../handler/reply.ts";
import { indexHeaders } from "../handler/response-headers.ts";
import type { ApiRequest, Context, Route } from "../handler/route.ts";
import { requireFamily } from "./families.ts";

/** Default and maximum number of changes in a response. */
const changesDefault = 200;
const changesMax = 1000;
const kinds: readonly TimelineKind[] = ["check", "service", "node", "key", "lock", "session", "leader"];

/** `/v1/disco/timeline` (disco only) lists changes, newest first. The types are in `protocol/api/timeline.ts`. */
export const timelineRoutes: readonly Route[] = [
	{
		path: "/v1/disco/timeline",
		about: {
			GET: {
				summary: "List changes to services, checks, nodes, keys, locks, sessions and the leader, newest first",
				query: ["blocking", "since", "service", "node", "key", "session", "kind", "search", "limit", "after"],
			},
		},
		methods: { GET: { permission: "guarded", calls: ["timeline.changes"], handle: listChanges } },
	},
];

async function listChanges(request: ApiRequest, { endpoints, clock }: Context): Promise<Reply> {
	const timelineQuery = parseTimelineQuery(request, clock.nowMs());
	const result = await requireFamily(endpoints, "timeline").changes(timelineQuery, readOptions(request));
	const { sinceMs, changes, next } = result.value;

	return json(
		{
			HistorySince: sinceMs === undefined ? undefined : formatTime(sinceMs),
			Entries: changes.map(entryJson),
			Next: next,
		},
		indexHeaders(result),
	);
}

function parseTimelineQuery({ query }: ApiRequest, nowMs: number): TimelineQuery {
	const text = (name: string) => query.first(name) || undefined;
	const [since, after, kind, limit] = [text("since"), text("after"), text("kind"), text("limit")];
	const [service, node, key, session] = [text("service"), text("node"), text("key"), text("session")];
	const search = text("search");

	return {
		limit: limit === undefined ? changesDefault : parseLimit(limit),
		...(since === undefined ? {} : { sinceMs: parseSince(since, nowMs) }),
		// Entries are listed newest first, so the page after a position holds the changes that happened before it.
		...(after === undefined ? {} : { before: parsePosition(after) }),
		...(kind === undefined ? {} : { kinds: parseKinds(kind) }),
		...(service === undefined ? {} : { service }),
		...(node === undefined ? {} : { node }),
		...(key === undefined ? {} : { key }),
		...(session === undefined ? {} : { session }),
		...(search === undefined ? {} : { search }),
	};
}

function parseKinds(text: string): readonly TimelineKind[] {
	return text.split(",").map((name) => {
		const knownKind = kinds.find((kind) => kind === name);
		if (knownKind === undefined)
			throw badRequest(`Invalid value for kind: ${JSON.stringify(name)}; expected one of ${kinds.join(", ")}`);
		return knownKind;
	});
}

function parseSince(text: string, nowMs: number): number {
	const durationMs = tryParseDurationMs(text);
	if (durationMs !== undefined) return nowMs - durationMs;

	const timeMs = /^\d{4}-\d\d-\d\dT/.test(text) ? Date.parse(text) : Number.NaN;
	if (Number.isNaN(timeMs))
		throw badRequest("Invalid value for since; expected a duration such as 1h, or a time such as 2006-01-02T15:04:05Z");
	return timeMs;
}

/** Parses a position in the timeline, which has the form `INDEX.ORDER`, like an entry's ID. */
function parsePosition(text: string): { readonly index: number; readonly order: number } {
	const [, index, order] = /^(\d{1,15})\.(\d{1,9})$/.exec(text) ?? [];
	if (index === undefined)
		throw badRequest("Invalid value for after; expected the Next value of a previous response or the ID of an entry");
	return { index: Number(index), order: Number(order) };
}

function parseLimit(text: string): number {
	const limit = /^\d{1,9}$/.test(text) ? Number(text) : 0;
	if (limit < 1) throw badRequest(`Invalid value for limit; expected a number from 1 to ${changesMax}`);
	return Math.min(limit, changesMax);
}

function formatTime(timeMs: number): string {
	return new Date(timeMs).toISOString();
}

function entryJson(change: ChangeRecord) {
	const { node, serviceName, serviceId, checkId, checkName, key, session } = change;
	const { before, after, output, author, note, changes, firstMs } = change;

	return {
		ID: `${change.index}.${change.order}`,
		Time: formatTime(change.timeMs),
		Kind: change.kind,
		Node: node,
		ServiceName: serviceName,
		ServiceID: serviceId,
		CheckID: checkId,
		CheckName: checkName,
		Key: key,
		Session: session,
		Before: before,
		After: after,
		Output: output,
		Starting: change.starting,
		Checks: change.checks,
		IsDeregistered: change.isDeregistered,
		Author: author,
		Note: note,
		Changes: changes,
		FirstTime: firstMs === undefined ? undefined : formatTime(firstMs),
	};
}
