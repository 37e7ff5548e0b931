import type { RuntimeConfig } from "../config/index.ts";
import type { AutopilotContent, ServerHealth } from "../endpoints/index.ts";
import type { ServerMember } from "../gossip/pool/index.ts";
import type { ConfigurationChange, Server } from "../raft/index.ts";

/** One change that brings Raft's configuration closer to the servers in the gossip pool. */
export type ServerStep = ConfigurationChange & {
	/** The reason for the change, for the log message. */
	readonly why: string;
	/** The name of a failed member that gossip should treat as having left. */
	readonly failedMemberName?: string;
};

/** The leader's view of the cluster, on which autopilot bases its decisions. */
export interface ClusterFacts {
	/** ID of the leader, which makes the decision. */
	readonly selfId: string;
	/** The servers in Raft's configuration. */
	readonly servers: readonly Server[];
	/** The servers in the gossip pool, by ID. */
	readonly members: ReadonlyMap<string, ServerMember>;
	readonly health: readonly ServerHealth[];
	readonly autopilot: AutopilotContent;
	/** Milliseconds since the Unix epoch. */
	readonly nowMs: number;
	/** Returns whether a server that is not in Raft's configuration may be added. */
	readonly mayJoin: (member: ServerMember) => boolean;
	/**
	 * Whether this server has been the leader long enough to have seen the whole pool. If so, a server that is missing
	 * from gossip is gone.
	 */
	readonly knowsPool: boolean;
	/** Whether failed servers stay members until an operator removes them (see `keepsFailedServers`). */
	readonly keepsServers?: boolean;
}

/**
 * The default for `minQuorum` in clusters that keep their failed servers. If autopilot reduced such a cluster to two
 * voters, the next failure would stop it, even if the third server had returned by then.
 */
const votersMinDefault = 3;

/**
 * Returns whether failed servers remain members. They do in clusters created with `disco cluster init`, which have an
 * explicit member list, but not in clusters that were secured later (`stage`) or with `-compat`.
 */
export function keepsFailedServers({ identity, compat }: Pick<RuntimeConfig, "identity" | "compat">): boolean {
	return identity !== undefined && identity.stage === undefined && !compat;
}

/**
 * Returns the next change to the Raft configuration, or undefined if none is needed. It returns one change at a time,
 * so that the next decision is based on the new configuration. Has no side effects.
 *
 * A server that joins the gossip pool is added as a non-voter, and is promoted once it has been healthy for
 * `serverStabilizationTimeMs`. A server that has left is removed. A read replica is never promoted, and is demoted if
 * it is a voter.
 */
export function nextMembershipStep(facts: ClusterFacts): ServerStep | undefined {
	return planLeftServerRemoval(facts) ?? planJoinOrAddressChange(facts) ?? planPromotion(facts) ?? planDemotion(facts);
}

function planLeftServerRemoval({ selfId, servers, members }: ClusterFacts): ServerStep | undefined {
	for (const { id } of servers) {
		if (id !== selfId && members.get(id)?.status === "left") return { kind: "remove", id, why: "it left" };
	}
	return undefined;
}

function planJoinOrAddressChange({ selfId, servers, members, mayJoin }: ClusterFacts): ServerStep | undefined {
	for (const member of members.values()) {
		if (member.status !== "alive") continue;
		const { id, address } = member;
		const existing = servers.find((server) => server.id === id);
		const isUpToDate = existing?.address === address;
		if (isUpToDate || (existing === undefined && !mayJoin(member))) continue;

		// If another ID is configured at this address, the machine was reinstalled and the previous server will not come
		// back. Remove that server first, unless it is the leader itself.
		const serverAtAddress = servers.find((server) => server.address === address && server.id !== id);
		if (serverAtAddress !== undefined && serverAtAddress.id !== selfId)
			return { kind: "remove", id: serverAtAddress.id, why: `its address now belongs to ${member.name}` };
		if (serverAtAddress !== undefined) continue;

		if (existing?.voter === true) return { kind: "add-voter", id, address, why: "its address has changed" };
		return { kind: "add-non-voter", id, address, why: "it joined" };
	}
	return undefined;
}

function planPromotion({ members, health, autopilot, nowMs }: ClusterFacts): ServerStep | undefined {
	for (const { id, address, voter, healthy, stableSinceMs } of health) {
		const awaitsPromotion = !voter && members.get(id)?.voter === true;
		const isStable = healthy && nowMs - stableSinceMs >= autopilot.serverStabilizationTimeMs;
		if (awaitsPromotion && isStable) return { kind: "add-voter", id, address, why: "it was healthy for long enough" };
	}
	return undefined;
}

function planDemotion({ selfId, servers, members }: ClusterFacts): ServerStep | undefined {
	for (const { id, voter } of servers) {
		const member = members.get(id);
		const isLiveReadReplica = member?.status === "alive" && !member.voter;
		if (voter && id !== selfId && isLiveReadReplica) return { kind: "demote-voter", id, why: "it is a read replica" };
	}

	return undefined;
}

/**
 * Returns the steps that remove servers that have failed or that gossip no longer knows. It removes only a minority of
 * the voters and keeps at least `minQuorum` of them. Has no side effects.
 */
export function planDeadServerRemovals(facts: ClusterFacts): ServerStep[] {
	const { selfId, servers, members, autopilot, knowsPool, keepsServers } = facts;
	if (!autopilot.cleanupDeadServers) return [];

	const minQuorum = autopilot.minQuorum || (keepsServers ? votersMinDefault : 0);
	let voterCount = servers.filter(({ voter }) => voter).length;
	let removableVoters = Math.floor((voterCount - 1) / 2);
	const steps: ServerStep[] = [];

	for (const { id, voter } of servers) {
		const member = members.get(id);
		const isDead = member === undefined ? knowsPool : member.status === "failed";
		if (id === selfId || !isDead) continue;

		if (voter) {
			const isNeededForQuorum = removableVoters < 1 || voterCount - 1 < minQuorum;
			if (isNeededForQuorum) continue;
			removableVoters--;
			voterCount--;
		}

		if (member === undefined) steps.push({ kind: "remove", id, why: "it is no longer in the gossip pool" });
		else steps.push({ kind: "remove", id, why: "it failed", failedMemberName: member.name });
	}
	return steps;
}
