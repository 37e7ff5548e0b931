import { afterAbout, type Clock, untilNextTickMs } from "../../lib/env/index.ts";
import type { Metrics } from "../../lib/metrics/index.ts";
import type { LogState } from "../raft/index.ts";
import type { AgentMetricName } from "./table.ts";

const pollMs = 500;
/** A leader without followers has no elections to miss, so it polls less often. */
const alonePollMs = 2_000;

export interface RaftSources {
	readonly state: () => Pick<LogState, "role" | "term">;
	/** Returns how long each follower's reply to the leader is overdue, in milliseconds. Called only on the leader. */
	readonly overdueMs: () => readonly number[];
	/** Returns the fraction of time since the last call that the main thread was busy, from 0 to 1. */
	readonly busyFraction: () => number;
}

/** Records the election and server load metrics that Consul's alerts use. Returns a function that stops recording. */
export function watchRaft(metrics: Metrics<AgentMetricName>, sources: RaftSources, clock: Clock): () => void {
	let last: ReturnType<RaftSources["state"]> = { role: "stopped", term: 0 };
	let timer = clock.after(0, poll);

	function poll(): void {
		const { role, term } = sources.state();
		const overdueMs = role === "leader" ? sources.overdueMs() : undefined;
		const isAlone = overdueMs?.length === 0;
		timer = isAlone ? clock.after(untilNextTickMs(alonePollMs, clock), poll) : afterAbout(pollMs, clock, poll);

		// A leader with a new term has been elected again, which counts as a transition. A follower that learns of a new
		// term has made no transition.
		const hasTransitioned = role !== last.role || (role === "leader" && term !== last.term);
		// Most elections finish between two polls, so count the candidacy that was missed.
		if (hasTransitioned && role === "leader" && last.role !== "candidate") metrics.count("raft.state.candidate");
		if (hasTransitioned && role !== "stopped" && role !== "failed") metrics.count(`raft.state.${role}`);
		last = { role, term };

		for (const ms of overdueMs ?? []) metrics.sample("raft.leader.lastContact", ms);
		const busy = sources.busyFraction();
		metrics.sample("raft.thread.main.saturation", busy);
		metrics.sample("raft.thread.fsm.saturation", busy);
	}

	return () => timer.cancel();
}
