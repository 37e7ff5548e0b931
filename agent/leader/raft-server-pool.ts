import type { Clock } from "../../lib/env/index.ts";
import { lastPeerError, type RaftServer, type ServerHealth, type ServerPool } from "../endpoints/index.ts";
import type { ServerMember } from "../gossip/pool/index.ts";
import type { RaftLog } from "../raft/index.ts";
import { createHealthTimes } from "./health-times.ts";

/** Limits for a healthy server. They are part of the autopilot settings. */
export interface HealthLimits {
	readonly lastContactThresholdMs: number;
	readonly maxTrailingLogs: number;
}

/** Combines what Raft and gossip know about the servers. */
export interface RaftServerPool extends ServerPool {
	/** Updates the health of every server, to keep `stableSinceMs` accurate. The leader calls this every few seconds. */
	observe(): void;
	/** Forgets the health of all servers. Called when the leadership begins or ends. */
	reset(): void;
}

export function createRaftServerPool(parts: {
	readonly log: Pick<
		RaftLog<unknown>,
		"cluster" | "state" | "termAt" | "barrier" | "changeConfiguration" | "transferLeadership"
	>;
	/** Returns the servers in the gossip pool by ID. */
	readonly members: () => ReadonlyMap<string, ServerMember>;
	/**
	 * Returns the name of a server that gossip has forgotten, from the cluster's list of admitted agents if there is one.
	 */
	readonly admittedName?: (id: string) => string | undefined;
	readonly limits: () => HealthLimits;
	/** The longest time between two heartbeats. A healthy follower may be silent for this long. */
	readonly heartbeatPauseMs: number;
	readonly clock: Clock;
}): RaftServerPool {
	const { log, members, limits, heartbeatPauseMs, clock } = parts;
	const times = createHealthTimes(clock);

	/** Returns how much of the log each follower has, and how long it has been silent. */
	function progress(): Map<string, { readonly matchIndex: number; readonly silentMs: number }> {
		const { followers } = log.cluster();
		return new Map(followers.map(({ id, ...rest }) => [id, rest]));
	}

	function servers(): RaftServer[] {
		const { configuration, leader } = log.cluster();
		const membersById = members();
		return configuration.servers.map(({ id, address, voter }) => ({
			id,
			node: membersById.get(id)?.name ?? parts.admittedName?.(id) ?? "(unknown)",
			address,
			leader: id === leader?.id,
			voter,
		}));
	}

	function health(): ServerHealth[] {
		const { commitIndex } = log.cluster();
		const { term } = log.state();
		const { lastContactThresholdMs, maxTrailingLogs } = limits();
		const membersById = members();
		const followerProgress = progress();

		return servers().map((server) => {
			const member = membersById.get(server.id);
			const serverProgress = server.leader ? { matchIndex: commitIndex, silentMs: 0 } : followerProgress.get(server.id);
			const { matchIndex, silentMs } = serverProgress ?? { matchIndex: 0, silentMs: Number.MAX_SAFE_INTEGER };
			// If the entry is no longer in the log, it has no known term, so report the current one.
			const lastTerm = log.termAt(matchIndex) ?? (matchIndex === 0 ? 0 : term);

			const healthy =
				member?.status === "alive" &&
				silentMs <= lastContactThresholdMs + heartbeatPauseMs &&
				matchIndex + maxTrailingLogs >= commitIndex &&
				matchIndex > 0;

			return {
				...server,
				serfStatus: member?.status ?? "none",
				version: member?.version ?? "",
				lastContactMs: silentMs === Number.MAX_SAFE_INTEGER ? 0 : silentMs,
				lastTerm,
				lastIndex: matchIndex,
				healthy,
				stableSinceMs: times.sinceMs(server.id, healthy),
			};
		});
	}

	return {
		servers,
		dataFormat: () => {
			const membersById = members();
			return Math.min(...log.cluster().configuration.servers.map(({ id }) => membersById.get(id)?.dataFormat ?? 0));
		},
		changeIndex: () => log.cluster().configurationIndex,
		health,
		observe: () => void health(),
		reset: () => times.clear(),
		remove: async (id) => {
			// Raft allows only one uncommitted configuration change, and autopilot may just have made one, so wait until it
			// is committed.
			while (log.cluster().configurationIndex > log.cluster().commitIndex) await log.barrier();

			const remainingVoters = servers().filter((server) => server.voter && server.id !== id);
			if (remainingVoters.length === 0) throw lastPeerError(id);
			await log.changeConfiguration({ kind: "remove", id });
		},
		transferLeadership: (id) => log.transferLeadership(id),
	};
}
