import type { Clock, Network } from "../../../lib/env/index.ts";
import type { Logger } from "../../../lib/log/index.ts";
import type { RuntimeConfig } from "../../config/index.ts";
import type { AutopilotContent, Leadership, ServerPool } from "../../endpoints/index.ts";
import type { AgentMemberRecord } from "../../local/index.ts";
import type { Peer } from "../../raft/index.ts";
import type { RaftDuties } from "./leader-duties.ts";
import type { LostServers } from "./lost-servers.ts";
import type { ServerMember } from "./server-member.ts";

/** The differences between a server that keeps its state in memory and one with a replicated log. */
export interface ServerRole {
	readonly leadership: Leadership;
	readonly serverPool: ServerPool;
	/** Present only with a replicated log. */
	readonly duties?: RaftDuties;
	/** Returns whether the leader updates this member's health in the catalog. */
	keeps(member: AgentMemberRecord): boolean;
	/** Returns `host:port` of the leader, or an empty text if no leader is known. */
	leaderAddress(): string;
	peerAddresses(): readonly string[];
	/** Returns how often the leader changed in the last ten minutes. */
	leaderChangeCount(): number;
	/** Returns whether this server has the only vote, so that it leads as soon as it runs. */
	standsAlone(): boolean;
	/** Called when the gossip pool is open. */
	begin(): void;
	/** Called when the first attempt to join the configured agents has ended. */
	joinTried?(): void;
	/** Called when the gossip pool has changed. */
	look(): void;
	/** Transfers the leadership before this server leaves. Never fails, because the others elect a new leader in any case. */
	stepDown(): Promise<void>;
	close(): void;
}

/** The parts of a server whose log is replicated by `Engine`. */
export interface ReplicatedDependencies<Engine> {
	readonly config: RuntimeConfig;
	readonly self: Peer;
	readonly engine: Engine;
	/** Servers in the gossip pool, including this one. */
	readonly servers: () => readonly ServerMember[];
	/** Makes gossip treat a failed member as one that left. */
	readonly forget: (name: string) => Promise<void>;
	readonly lost: LostServers;
	/** Writes the autopilot settings of a new cluster. Called on the leader. */
	readonly writeAutopilot: (content: AutopilotContent) => Promise<void>;
	readonly clock: Clock;
	readonly network: Network;
	readonly logger: Logger;
}
