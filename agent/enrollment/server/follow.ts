import type { Clock } from "../../../lib/env/index.ts";
import { DiscoError } from "../../../lib/errors.ts";
import type { EnrollmentEndpoints, FollowReport, FollowResult, Leadership, Server } from "../../endpoints/index.ts";
import type { EnrollmentRecord } from "../../state/index.ts";
import { caId } from "../identity/index.ts";

/**
 * An agent still counts as reachable for this long after its last `follow` call has ended, because there is a short gap
 * between calls.
 */
const callGapMsMax = 30_000;
/**
 * Certificate renewals are spread over a time window, so that they do not all arrive together. Each agent in the
 * cluster lengthens the window by this much.
 */
const renewalWindowPerAgentMs = 10;

/** Returns the length of the window over which the cluster's agents renew their certificates. */
export function renewalWindowMs({ store }: Server): number {
	return store.enrollment.admissions().length * renewalWindowPerAgentMs;
}

/**
 * An agent that keeps a blocking `follow` call open to the leader. The call reports the agent's state, and returns when
 * the cluster's CAs or settings change. This is unrelated to Raft followers.
 */
export interface Follower {
	readonly report: FollowReport;
	/** Whether the agent is currently connected to this cluster. */
	readonly isReachable: boolean;
}

export interface Followers {
	readonly follow: EnrollmentEndpoints["follow"];
	/** Returns what the agents have reported to this server since it became the leader, by node ID. */
	all(): ReadonlyMap<string, Follower>;
}

/**
 * Tracks what agents report about themselves. Only the leader does this; after an election, all agents soon report to
 * the new leader.
 */
export function createFollowers(
	server: Server,
	deps: {
		readonly clock: Clock;
		readonly leadership: Leadership | undefined;
	},
): Followers {
	const { clock, leadership } = deps;
	// By node ID: the agent's latest report, its number of open calls, and when its last call ended.
	const agentsById = new Map<string, { report: FollowReport; calls: number; endedMs: number }>();
	/** Functions that abort the waiting calls. */
	const waiting = new Set<(error: DiscoError) => void>();
	// The most recently built result, which is shared by all agents while the record is unchanged.
	let cached: { readonly record: EnrollmentRecord; readonly result: FollowResult } | undefined;

	leadership?.observe((isLeader) => {
		if (isLeader) return;
		agentsById.clear();
		const error = new DiscoError("NO_LEADER", "this server is no longer the leader", { retryable: true });
		for (const abort of waiting) abort(error);
	});

	function buildResult(record: EnrollmentRecord): FollowResult {
		if (cached?.record === record) return cached.result;

		const result = Object.freeze({
			authorities: record.authorities,
			signerId: caId(record.signer.certificate),
			spreadMs: renewalWindowMs(server),
			...(record.routesKey === undefined ? {} : { routesKeyId: record.routesKey.id }),
			...(record.stage === undefined ? {} : { stage: record.stage }),
		});
		cached = { record, result };
		return result;
	}

	return {
		async follow(report, options) {
			await server.admit(options);
			const { enrollment } = server.store;
			const admission = enrollment.admission(report.nodeId);
			if (admission === undefined || admission.isRemoved || admission.node !== report.node)
				throw new DiscoError("AGENT_UNKNOWN", `no agent of this cluster has the name "${report.node}" and this ID`);

			const follower = agentsById.get(report.nodeId) ?? { report, calls: 0, endedMs: 0 };
			follower.report = report;
			follower.calls++;
			agentsById.set(report.nodeId, follower);

			// Wait for a change, but fail immediately if this server loses its leadership, so that the agent reports to the
			// new leader.
			let abort: (error: DiscoError) => void = () => {};
			try {
				return await new Promise((resolve, reject) => {
					abort = reject;
					waiting.add(abort);
					const result = server.read(options, (watchSet) => {
						const { index, value: record } = enrollment.get(watchSet);
						if (record === undefined) throw new DiscoError("MEMBERSHIP_OFF", "the cluster has no CA");
						return { index, value: buildResult(record) };
					});
					result.then(resolve, reject);
				});
			} finally {
				waiting.delete(abort);
				follower.calls--;
				follower.endedMs = clock.monotonicMs();
			}
		},

		all() {
			const sinceMs = clock.monotonicMs() - callGapMsMax;
			return new Map(
				[...agentsById].map(([id, { report, calls, endedMs }]) => [
					id,
					{ report, isReachable: calls > 0 || endedMs >= sinceMs },
				]),
			);
		},
	};
}
