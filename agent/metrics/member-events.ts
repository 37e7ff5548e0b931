import type { Clock } from "../../lib/env/index.ts";
import type { Metrics } from "../../lib/metrics/index.ts";
import type { AgentMemberRecord } from "../local/index.ts";
import type { AgentMetricName } from "./table.ts";

const counters = { alive: "serf.member.join", failed: "serf.member.failed", left: "serf.member.left" } as const;

/** A member flaps if it returns within this time after its failure, as in Serf. */
const flapMs = 60_000;

/** Returns a function that counts members that join, fail or leave. Call it whenever a member changes. */
export function countMemberEvents(
	metrics: Metrics<AgentMetricName>,
	clock: Clock,
): (member: Pick<AgentMemberRecord, "name" | "status">) => void {
	const lastStatuses = new Map<string, keyof typeof counters>();
	const failedAtMs = new Map<string, number>();

	return ({ name, status }) => {
		// A leaving member is not counted until it has left. Members that have left are not stored.
		const previousStatus = lastStatuses.get(name) ?? "left";
		if (status === "leaving" || status === previousStatus) return;

		if (status === "left") lastStatuses.delete(name);
		else lastStatuses.set(name, status);
		metrics.count(counters[status]);

		const nowMs = clock.monotonicMs();
		const sinceFailureMs = nowMs - (failedAtMs.get(name) ?? Number.NEGATIVE_INFINITY);
		if (status === "alive" && sinceFailureMs < flapMs) metrics.count("serf.member.flap");

		if (status === "failed") failedAtMs.set(name, nowMs);
		else failedAtMs.delete(name);
	};
}
