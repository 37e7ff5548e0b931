import type { Timeline } from "../../protocol/api/index.ts";
import { getParameter, setParameter } from "../router.ts";
import type { Page } from "./live.ts";
import { fetchJson } from "./request.ts";

/** The query parameters of `/v1/disco/timeline`. Empty values are omitted. */
export type TimelineQuery = Readonly<Partial<Record<TimelineParameter, string>>>;

type TimelineParameter = "service" | "node" | "key" | "session" | "kind" | "search" | "since" | "limit" | "after";

/** The time ranges that the user can choose. `value` goes into the URL. The agent keeps changes for one day. */
export const ranges = [
	{ value: "", label: "1 hour", minutes: 60 },
	{ value: "6h", label: "6 hours", minutes: 360 },
	{ value: "24h", label: "24 hours", minutes: 1440 },
] as const;

/** Returns the chosen time range, which is in the URL. */
export function chosenRange(): (typeof ranges)[number] {
	return ranges.find(({ value }) => value === getParameter("time")) ?? ranges[0];
}

export function chooseRange(value: string): void {
	setParameter("time", value);
}

export async function readTimeline(query: TimelineQuery, signal: AbortSignal): Promise<Page<Timeline>> {
	const { value, index, isPartial } = await fetchJson<Timeline>(timelinePath(query), signal);
	// The stream serves only to detect changes, so watching the newest entry is enough.
	const { since: _, ...rest } = query;
	return { value, isPartial, watched: { path: timelinePath({ ...rest, limit: "1" }), index } };
}

function timelinePath(query: TimelineQuery): string {
	const nonEmpty = Object.entries(query).filter(([, value]) => value !== "");
	return `v1/disco/timeline?${new URLSearchParams(nonEmpty)}`;
}
