import type { BriefNodeSummary, TimelineEntry } from "../../protocol/api/index.ts";
import { type Page, pause } from "./live.ts";
import { fetchJson } from "./request.ts";
import { readTimeline } from "./timeline.ts";

interface Overview {
	readonly nodes: readonly BriefNodeSummary[];
	/** Newest first. */
	readonly changes: readonly TimelineEntry[];
}

/** Number of changes to read. The page groups them and shows the newest groups. */
const changesMax = 100;
/** The minimum time between reads. Each read lists all nodes, which is expensive in a large, busy datacenter. */
const readIntervalMsMin = 2_000;

let lastReadAtMs = 0;

export async function readOverview(signal: AbortSignal): Promise<Page<Overview>> {
	await pause(Math.max(0, lastReadAtMs + readIntervalMsMin - Date.now()));
	const [nodes, timeline] = await Promise.all([
		fetchJson<readonly BriefNodeSummary[]>("v1/internal/ui/nodes?brief", signal),
		readTimeline({ limit: String(changesMax) }, signal),
	]);
	lastReadAtMs = Date.now();
	return { ...timeline, value: { nodes: nodes.value, changes: timeline.value.Entries }, isPartial: nodes.isPartial };
}
