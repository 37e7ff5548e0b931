import type { Activity, Clock, Network } from "../../lib/env/index.ts";
import type { Logger } from "../../lib/log/index.ts";
import type { RuntimeConfig } from "../config/index.ts";
import type { AutopilotContent, Endpoints } from "../endpoints/index.ts";
import { readIncarnation, withoutOtherIncarnations } from "../enrollment/identity/index.ts";
import type { CommandResult } from "../fsm/index.ts";
import { type ServerMember, serversInDatacenter } from "../gossip/pool/index.ts";
import type { AgentMemberRecord } from "../local/index.ts";
import type { Peer, ReplicatedLog } from "../raft/index.ts";
import { keepsFailedServers } from "./autopilot.ts";
import { createCatalogMembers } from "./catalog-members.ts";
import type { EtcdEngine } from "./etcd-engine.ts";
import { createEtcdRole } from "./etcd-role.ts";
import { type LeaderDuties, startLeaderDuties } from "./leader-duties.ts";
import { createLostServers } from "./lost-servers.ts";
import type { RaftEngine } from "./raft-engine.ts";
import { createRaftRole, type RecoveryDependencies } from "./raft-role.ts";
import type { ServerRole } from "./server-role.ts";
import { createStandaloneRole } from "./standalone-role.ts";

/** This server's role in the cluster, as exposed to the rest of the agent. */
export interface Cluster extends Omit<ServerRole, "duties" | "isHealthManaged" | "poolChanged"> {
	/** Returns the servers in the gossip pool, including this one. */
	servers(): readonly ServerMember[];
	/**
	 * Called when a member of the pool has changed. `hasExpired` means that the member did not leave by itself: it failed
	 * days ago, and gossip has now dropped it.
	 */
	memberChanged(member: AgentMemberRecord, hasExpired?: boolean): void;
	/** Called after a snapshot replaced the state. */
	onRestored(): void;
	/**
	 * On a server that is the only voter, resolves once it has become the leader and the catalog matches the pool. On all
	 * other servers, resolves immediately.
	 */
	settled(): Promise<void>;
}

/**
 * Chooses this server's role for its engine (Raft, etcd or in-memory), and connects the role to the leader's duties.
 */
export function openCluster(parts: {
	readonly config: RuntimeConfig;
	readonly self: Peer;
	readonly engine: {
		readonly log: ReplicatedLog<CommandResult>;
		readonly raft?: RaftEngine;
		readonly etcd?: EtcdEngine;
	};
	/** Returns the members of the pool, this agent first; empty while the pool is not open. */
	readonly members: () => readonly AgentMemberRecord[];
	/** Makes gossip treat a failed member as having left, like `MemberPool.forceLeave`. */
	readonly forceLeave: (name: string) => Promise<void>;
	/** Returns the endpoints of this server. Not called before `begin`. */
	readonly endpoints: () => Endpoints;
	readonly recovery: RecoveryDependencies;
	readonly clock: Clock;
	readonly activity: Activity;
	readonly network: Network;
	readonly logger: Logger;
}): Cluster {
	const { config, self, engine, endpoints, clock, activity, network, logger } = parts;
	const members = () => withoutOtherIncarnations(parts.members());
	const servers = () => serversInDatacenter(members(), config.datacenter);
	const role = createRole();

	function createRole(): ServerRole {
		const { log, raft, etcd } = engine;
		const common = { self, servers, clock, logger };
		const write = async (content: AutopilotContent, index: number) =>
			(await endpoints().operator?.setAutopilotConfiguration(content, index, { datacenter: "", token: "" })) === true;

		const replicatedDeps = ({ store }: RaftEngine | EtcdEngine) => ({
			...common,
			config,
			activity,
			network,
			forceLeave: parts.forceLeave,
			lost: createLostServers({ store, write, clock, logger }),
			// Index 0 writes the settings only if there are none yet.
			writeAutopilot: async (content: AutopilotContent) => void (await write(content, 0)),
		});

		if (raft !== undefined) return createRaftRole({ ...replicatedDeps(raft), ...parts.recovery, engine: raft });
		if (etcd !== undefined) return createEtcdRole({ ...replicatedDeps(etcd), engine: etcd });
		return createStandaloneRole({ ...common, nodeName: config.nodeName, managesOwnHealth: config.acl.enabled, log });
	}

	/** Returns whether a node is a server that remains a cluster member even though gossip has dropped it. */
	function isRetainedServer(node: string): boolean {
		if (engine.raft === undefined || !keepsFailedServers(config) || !role.leadership.isLeader()) return false;
		return role.serverPool.servers().some((server) => server.node === node);
	}

	/** Returns the agents that were removed from the cluster, and whose certificates are therefore rejected. */
	function listRemovedAgents() {
		const admissions = (engine.raft ?? engine.etcd)?.store.enrollment.admissions() ?? [];
		return admissions.filter(({ isRemoved }) => isRemoved);
	}

	let duties: LeaderDuties | undefined;
	return {
		...role,
		servers,
		begin() {
			role.begin();
			duties = startLeaderDuties({
				leadership: role.leadership,
				members,
				isHealthManaged: (member) => role.isHealthManaged(member),
				catalog: createCatalogMembers({
					endpoints: endpoints(),
					datacenter: config.datacenter,
					selfName: config.nodeName,
					isAlive: (id) => members().some(({ status, tags }) => status === "alive" && tags["id"]?.toLowerCase() === id),
					isRetainedServer,
					listRemovedAgents,
					clock,
				}),
				raft: role.duties,
				dependsOnOthers: () => dependsOnOthers(config, members()),
				clock,
				activity,
				logger,
			});
		},
		memberChanged(member, hasExpired) {
			// Ignore servers of another incarnation, that is, from before or after a restore of the cluster.
			const isServer = member.tags["role"] === "consul";
			if (isServer && readIncarnation(member.tags) !== (config.identity?.incarnation ?? 0)) return;

			role.poolChanged();
			if (hasExpired && isRetainedServer(member.name)) return;
			duties?.changed(member);
		},
		onRestored: () => duties?.onRestored(),
		settled: async () => {
			if (role.standsAlone()) await duties?.firstSync;
		},
		close() {
			duties?.close();
			role.close();
		},
	};
}

/**
 * Returns whether this agent works with other agents or with etcd. Those can fall behind or go silent without an event
 * at this agent, so the chores that watch them cannot sleep.
 */
export function dependsOnOthers({ engine }: Pick<RuntimeConfig, "engine">, members: readonly unknown[]): boolean {
	return members.length > 1 || engine !== undefined;
}
