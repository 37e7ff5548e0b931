import { useRef } from "preact/hooks";
import type { KvPair, TimelineEntry } from "../../protocol/api/index.ts";
import { type Incident, incidentPrefix, parseIncident } from "../../protocol/routes/incidents.ts";
import { type EjectionPeriod, findEjectionPeriods } from "../ejections.ts";
import { decodeBase64 } from "./keys.ts";
import { staleness, useRead } from "./live.ts";
import { fetchJson, type JsonResponse, StatusError } from "./request.ts";
import { balancers, ejections } from "./situation.ts";
import { readTimeline } from "./timeline.ts";
import { usePolled } from "./tools.ts";

/** The agent's limit for one response. With more entries, the ejections count as unknown. */
const entriesMax = 1_000;

export type Ejections = readonly EjectionPeriod[] | "unknown";

/** Follows the ejections of the last minutes. The result is undefined until the first reads have ended. */
export function useEjectionPeriods(minutes: number): Ejections | undefined {
	const { value: lastChange, readAt, failure } = usePolled(readLastChange);
	const isPolled = readAt !== undefined || failure !== undefined;

	const read = async (signal: AbortSignal): Promise<Ejections | undefined> => {
		if (lastChange === undefined) return isPolled ? "unknown" : undefined;

		const query = { key: incidentPrefix, since: `${minutes}m`, limit: String(entriesMax) };
		const { value, isPartial } = await readTimeline(query, signal);
		if (isPartial || value.Next !== undefined) return "unknown";

		const mayBeOpen = ejections.peek().length > 0 || leavesKey(value.Entries);
		return findEjectionPeriods(value.Entries, mayBeOpen ? await readOpenIncidents(signal) : new Map());
	};
	// While all data is old, the last result stays, or past ejections would turn healthy. After any other failure, the
	// legend says that the bars show only checks.
	const isStale = staleness.value !== undefined;
	const last = useRef<Ejections>(undefined);
	last.current = useRead(
		async (signal) => (isStale ? (last.current ?? "unknown") : read(signal).catch(() => "unknown" as const)),
		[lastChange, isPolled, minutes, isStale],
	);
	return last.current;
}

/** Reads the ID of the last change to any incident. It is undefined without balancers, or without permission. */
async function readLastChange(signal: AbortSignal): Promise<JsonResponse<string | undefined>> {
	if (balancers.peek().length === 0) return { value: undefined, index: 0, isPartial: false };

	const { value, isPartial } = await readTimeline({ key: incidentPrefix, limit: "1" }, signal);
	return { value: isPartial ? undefined : (value.Entries[0]?.ID ?? ""), index: 0, isPartial };
}

/** Returns whether some key still exists after these changes, which are newest first. */
function leavesKey(entries: readonly TimelineEntry[]): boolean {
	return [...Map.groupBy(entries, ({ Key }) => Key).values()].some(([last]) => last?.After !== undefined);
}

async function readOpenIncidents(signal: AbortSignal): Promise<ReadonlyMap<string, Incident>> {
	const incidents = new Map<string, Incident>();
	try {
		const { value: pairs } = await fetchJson<readonly KvPair[]>(`v1/kv/${incidentPrefix}?recurse`, signal);
		for (const { Key, Value } of pairs) {
			const incident = parseIncident(new TextDecoder().decode(decodeBase64(Value)));
			if (incident !== undefined) incidents.set(Key, incident);
		}
	} catch (error) {
		if (!(error instanceof StatusError) || error.status !== 404) throw error;
	}
	return incidents;
}
