import type { AutopilotState, BriefNodeSummary, BriefServiceSummary, TimelineEntry } from "../../../lib/api/index.ts";
import { type Page, pause } from "./live.ts";
import { type Answer, ask } from "./request.ts";
import { readTimeline } from "./timeline.ts";

export interface Overview {
	readonly services: readonly BriefServiceSummary[];
	readonly nodes: readonly BriefNodeSummary[];
	/** Newest first. */
	readonly changes: readonly TimelineEntry[];
}

/** Number of recent changes on the page. */
const changesMax = 15;
/** The summaries of a large datacenter are not read more often than this, however much changes. */
const pauseMs = 2_000;

let lastReadMs = 0;

export async function readOverview(signal: AbortSignal): Promise<Page<Overview>> {
	await pause(Math.max(0, lastReadMs + pauseMs - Date.now()));
	const [services, nodes, timeline] = await Promise.all([
		ask<readonly BriefServiceSummary[]>("v1/internal/ui/services?brief", signal),
		ask<readonly BriefNodeSummary[]>("v1/internal/ui/nodes?brief", signal),
		readTimeline({ limit: String(changesMax) }, signal),
	]);
	lastReadMs = Date.now();
	const value = { services: services.value, nodes: nodes.value, changes: timeline.value.Entries };
	return { ...timeline, value, isPartial: services.isPartial || nodes.isPartial || timeline.isPartial };
}

/** Reads the state of the servers. The list of changes does not have it, so the page has to read it again and again. */
export function readServers(signal: AbortSignal): Promise<Answer<AutopilotState>> {
	return ask("v1/operator/autopilot/state?lost", signal);
}
