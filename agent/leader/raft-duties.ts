import type { Clock } from "../../lib/env/index.ts";
import { errorMessage } from "../../lib/errors.ts";
import type { Logger } from "../../lib/log/index.ts";
import type { AutopilotContent } from "../endpoints/index.ts";
import { parseServerMember, type ServerMember } from "../gossip/pool/index.ts";
import type { Admission } from "./admission.ts";
import { type ClusterFacts, nextMembershipStep, planDeadServerRemovals, type ServerStep } from "./autopilot.ts";
import type { ReplicationDuties } from "./leader-duties.ts";
import type { LostServers } from "./lost-servers.ts";
import type { RaftEngine } from "./raft-engine.ts";
import type { RaftServerPool } from "./raft-server-pool.ts";

/**
 * The maximum number of configuration changes in one check. It only guards against an endless loop, because no cluster
 * has this many servers.
 */
const stepsMax = 16;

/** Creates the autopilot, which changes the Raft configuration to match the servers in the gossip pool. */
export function createRaftDuties(parts: {
	readonly selfId: string;
	readonly log: RaftEngine["log"];
	readonly pool: RaftServerPool;
	readonly admission: Admission;
	readonly members: () => ReadonlyMap<string, ServerMember>;
	readonly autopilot: () => AutopilotContent;
	/** Writes the configured autopilot settings if the cluster has none yet. */
	readonly writeAutopilot: () => Promise<void>;
	/** Makes gossip treat a failed member as having left. */
	readonly forceLeave: (name: string) => Promise<void>;
	readonly lost: LostServers;
	readonly keepsServers?: boolean;
	readonly clock: Clock;
	readonly logger: Logger;
}): ReplicationDuties {
	const { selfId, log, pool, admission, autopilot, forceLeave, lost, keepsServers = false, clock, logger } = parts;
	/**
	 * Servers that have left since the last check. They are remembered here because gossip forgets them immediately after
	 * `force-leave -prune`, while they still have to be removed from Raft's configuration.
	 */
	const leftServers = new Map<string, ServerMember>();
	const members = () => new Map([...leftServers, ...parts.members()]);

	function gatherFacts({ knowsPool }: { readonly knowsPool: boolean }): ClusterFacts {
		const { servers } = log.cluster().configuration;
		const health = pool.health();
		const { mayJoin } = admission;

		return {
			selfId,
			servers,
			members: members(),
			health,
			autopilot: autopilot(),
			nowMs: clock.nowMs(),
			mayJoin,
			knowsPool,
			keepsServers,
		};
	}

	function findCandidates(): ServerMember[] {
		const { servers } = log.cluster().configuration;
		const configuredIds = new Set(servers.map(({ id }) => id));
		return [...members().values()].filter(({ id, status }) => status === "alive" && !configuredIds.has(id));
	}

	/**
	 * Transfers leadership if this server is a read replica. A replica can become the leader if it was a voter before
	 * being restarted as a replica.
	 */
	async function stepDownIfReplica(): Promise<void> {
		const { servers } = log.cluster().configuration;
		const isReplica = members().get(selfId)?.voter === false;
		if (isReplica && servers.some(({ id, voter }) => voter && id !== selfId)) await log.transferLeadership();
	}

	async function applyStep(step: ServerStep): Promise<void> {
		const { why, failedMemberName, ...change } = step;
		const name = members().get(change.id)?.name ?? "(unknown)";
		logger.info(`autopilot: ${change.kind}`, { server: name, id: change.id, why });
		await log.changeConfiguration(change);

		if (failedMemberName === undefined) return;
		await forceLeave(failedMemberName).catch((error: unknown) =>
			logger.warn("failed to remove a failed server from the gossip pool", {
				server: failedMemberName,
				error: errorMessage(error),
			}),
		);
	}

	return {
		leadershipChanged: () => pool.reset(),
		begin: () => parts.writeAutopilot(),
		left(member) {
			const server = parseServerMember(member);
			if (server !== undefined) leftServers.set(server.id, server);
		},
		async checkServers() {
			await admission.checkCandidates(findCandidates());
			await stepDownIfReplica();

			for (let count = 0; count < stepsMax; count++) {
				const step = nextMembershipStep(gatherFacts({ knowsPool: false }));
				if (step === undefined) break;
				await applyStep(step);
			}
			leftServers.clear();

			const { servers } = log.cluster().configuration;
			const isBack = ({ id, status }: ServerMember) => status === "alive" && servers.some((each) => each.id === id);
			await lost.forgetReturned([...members().values()].filter(isBack));
		},
		async cleanUp(knowsPool) {
			const current = gatherFacts({ knowsPool });
			for (const step of planDeadServerRemovals(current)) {
				const { failedMemberName: name, ...removal } = step;
				if (keepsServers && name !== undefined) {
					// Remove the server from the Raft configuration, but not from gossip. It may just be restarting, so its node
					// and services stay in the catalog, marked as failed.
					await applyStep(removal);
					continue;
				}

				const { id } = step;
				const address = current.servers.find((each) => each.id === id)?.address ?? "";
				const failedMs = current.health.find((each) => each.id === id)?.stableSinceMs;
				// Record the server first, so that it cannot vanish without a trace if the leader fails between the two steps.
				await lost.remember({ id, name, address, failedMs });
				await applyStep(step);
			}
		},
	};
}
