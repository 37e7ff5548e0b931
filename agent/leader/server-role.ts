import type { Activity, Clock, Network } from "../../lib/env/index.ts";
import type { Logger } from "../../lib/log/index.ts";
import type { RuntimeConfig } from "../config/index.ts";
import type { AutopilotContent, Leadership, ServerPool } from "../endpoints/index.ts";
import type { ServerMember } from "../gossip/pool/index.ts";
import type { AgentMemberRecord } from "../local/index.ts";
import type { Peer } from "../raft/index.ts";
import type { ReplicationDuties } from "./leader-duties.ts";
import type { LostServers } from "./lost-servers.ts";

/** The behavior that differs between a server that keeps its state in memory and one with a replicated log. */
export interface ServerRole {
	readonly leadership: Leadership;
	readonly serverPool: ServerPool;
	/** Present only with a replicated log. */
	readonly duties?: ReplicationDuties;
	/** Returns whether the leader updates this member's health in the catalog. */
	isHealthManaged(member: AgentMemberRecord): boolean;
	/** Returns `host:port` of the leader, or an empty string if no leader is known. */
	leaderAddress(): string;
	peerAddresses(): readonly string[];
	/** Returns how often the leader changed in the last ten minutes. */
	leaderChangeCount(): number;
	/** Returns whether this server is the only voter, and therefore becomes the leader as soon as it starts. */
	standsAlone(): boolean;
	/** Called when the gossip pool is open. */
	begin(): void;
	/** Called when the first attempt to join the configured agents has ended. */
	joinTried?(): void;
	/** Called when the gossip pool has changed. */
	poolChanged(): void;
	/**
	 * Transfers leadership before this server leaves. Never fails, because the other servers elect a new leader anyway.
	 */
	stepDown(): Promise<void>;
	close(): void;
}

/** The dependencies of a server whose log is replicated by `Engine`. */
export interface ReplicatedDependencies<Engine> {
	readonly config: RuntimeConfig;
	readonly self: Peer;
	readonly engine: Engine;
	/** Servers in the gossip pool, including this one. */
	readonly servers: () => readonly ServerMember[];
	/** Makes gossip treat a failed member as having left. */
	readonly forceLeave: (name: string) => Promise<void>;
	readonly lost: LostServers;
	/** Writes the autopilot settings of a new cluster. Called on the leader. */
	readonly writeAutopilot: (content: AutopilotContent) => Promise<void>;
	readonly clock: Clock;
	readonly activity: Activity;
	readonly network: Network;
	readonly logger: Logger;
}

/** The longest time that a stopping server waits for the new leader. */
const newLeaderMsMax = 2_000;
const newLeaderPollMs = 10;

/** Waits until this server knows the new leader, so that it can forward its pending writes there. */
export async function waitForLeader(isLeaderKnown: () => boolean, clock: Clock): Promise<void> {
	const deadlineMs = clock.monotonicMs() + newLeaderMsMax;
	while (!isLeaderKnown() && clock.monotonicMs() < deadlineMs)
		await new Promise<void>((resolve) => void clock.after(newLeaderPollMs, resolve));
}
