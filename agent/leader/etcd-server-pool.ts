import type { Clock } from "../../lib/env/index.ts";
import { DiscoError } from "../../lib/errors.ts";
import { apiVersion } from "../../lib/version.ts";
import type { RaftServer, ServerHealth, ServerPool } from "../endpoints/index.ts";
import { dataFormat } from "../fsm/index.ts";
import type { ServerMember } from "../gossip/pool/index.ts";
import type { LogState, Peer } from "../raft/index.ts";
import { createHealthTimes } from "./health-times.ts";
import type { HealthLimits } from "./raft-server-pool.ts";

/** What a server last reported about its log. */
export interface ServerReport {
	readonly appliedIndex: number;
	readonly term: number;
	readonly lastContactMs: number;
}

/**
 * Added to autopilot's last-contact threshold. A healthy follower receives a message from etcd only once a second, so
 * the time since its last contact is longer than with Raft.
 */
const contactAllowanceMs = 2_000;

/**
 * Lists the servers of an etcd-backed cluster, based on gossip. These servers do not vote, but any of them can lead, so
 * each is reported as a voter.
 */
export function createEtcdServerPool(parts: {
	readonly self: Peer & { readonly node: string };
	readonly log: {
		state(): LogState;
		leader(): Peer | undefined;
		transferLeadership(id?: string): Promise<void>;
	};
	/** Returns the servers with this engine in the gossip pool by ID; empty while the pool is not open. */
	readonly members: () => ReadonlyMap<string, ServerMember>;
	/** The last reports of the other servers, by ID. Only the leader has them. */
	readonly reports: ReadonlyMap<string, ServerReport>;
	readonly limits: () => HealthLimits;
	/**
	 * Whether to report the failure tolerance of a Raft quorum, which is what Consul's tools expect for this number of
	 * servers.
	 */
	readonly compat: boolean;
	readonly clock: Clock;
}): ServerPool {
	const { self, log, members, reports, limits, clock } = parts;
	const times = createHealthTimes(clock);

	/** Returns all servers that have not left, this one first. */
	function currentServers(): readonly Pick<ServerMember, "id" | "name" | "address" | "status" | "version">[] {
		const known = members();
		const ownServer = {
			id: self.id,
			name: self.node,
			address: self.address,
			status: "alive",
			version: apiVersion,
		} as const;
		return [ownServer, ...[...known.values()].filter(({ id, status }) => id !== self.id && status !== "left")];
	}

	function servers(): RaftServer[] {
		const leader = log.leader();
		return currentServers().map(({ id, name, address }) => ({
			id,
			node: name,
			address,
			leader: id === leader?.id,
			voter: true,
		}));
	}

	function health(): ServerHealth[] {
		const state = log.state();
		const { lastContactThresholdMs, maxTrailingLogs } = limits();
		const byId = new Map(currentServers().map((each) => [each.id, each]));

		return servers().map((server) => {
			const { status = "none", version = "" } = byId.get(server.id) ?? {};
			const report = server.id === self.id ? state : reports.get(server.id);
			const { appliedIndex = 0, term = 0, lastContactMs = 0 } = report ?? {};

			const healthy =
				status === "alive" &&
				report !== undefined &&
				lastContactMs <= lastContactThresholdMs + contactAllowanceMs &&
				appliedIndex + maxTrailingLogs >= state.lastIndex;

			return {
				...server,
				serfStatus: status,
				version,
				lastContactMs,
				lastTerm: term,
				lastIndex: appliedIndex,
				healthy,
				stableSinceMs: times.sinceMs(server.id, healthy),
			};
		});
	}

	return {
		servers,
		health,
		changeIndex: () => 0,
		// Unlike with Raft, no quorum is needed: any one remaining server can lead, so all others may fail.
		...(parts.compat ? {} : { failureTolerance: (healthyCount: number) => Math.max(0, healthyCount - 1) }),
		dataFormat: () =>
			Math.min(
				dataFormat,
				...[...members().values()].filter(({ status }) => status !== "left").map((each) => each.dataFormat),
			),
		remove: () =>
			Promise.reject(
				new DiscoError(
					"PEERS_NOT_VOTING",
					'servers do not vote with -engine=etcd; stop the server, or run "disco force-leave NAME"',
				),
			),
		transferLeadership: (id) => log.transferLeadership(id),
	};
}
