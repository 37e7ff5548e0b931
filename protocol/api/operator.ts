/** A Raft server. */
export interface RaftServer {
	readonly ID: string;
	readonly Node: string;
	/** `address:port`. */
	readonly Address: string;
	readonly Leader: boolean;
	readonly ProtocolVersion: string;
	readonly Voter: boolean;
	/** The index of the last entry in its log; 0 if unknown. Consul before 1.14.8 omits it. */
	readonly LastIndex?: number;
}

/** The Raft servers, and the log index of their last change. */
export interface RaftConfiguration {
	readonly Servers: readonly RaftServer[];
	readonly Index: number;
}

/** Settings for the automatic management of servers. Durations are strings such as `10s`. */
export interface AutopilotConfiguration {
	readonly CleanupDeadServers: boolean;
	readonly LastContactThreshold: string;
	readonly MaxTrailingLogs: number;
	readonly MinQuorum: number;
	readonly ServerStabilizationTime: string;
	readonly RedundancyZoneTag: string;
	readonly DisableUpgradeMigration: boolean;
	readonly UpgradeVersionTag: string;
	readonly CreateIndex: number;
	readonly ModifyIndex: number;
}

/** A server's health. `LastContact` is a Go duration, `StableSince` is RFC 3339. */
interface AutopilotServer {
	readonly ID: string;
	readonly Name: string;
	readonly Address: string;
	readonly Version: string;
	readonly LastContact: string;
	readonly LastTerm: number;
	readonly LastIndex: number;
	readonly Healthy: boolean;
	readonly StableSince: string;
}

/** The response of `/v1/operator/autopilot/health`. */
export interface AutopilotHealth {
	readonly Healthy: boolean;
	/** Number of servers that can fail without stopping the cluster. */
	readonly FailureTolerance: number;
	readonly Servers: readonly (AutopilotServer & {
		readonly SerfStatus: string;
		readonly Leader: boolean;
		readonly Voter: boolean;
	})[];
}

/** The response of `/v1/operator/autopilot/state`. */
export interface AutopilotState {
	readonly Healthy: boolean;
	readonly FailureTolerance: number;
	readonly OptimisticFailureTolerance: number;
	/** Servers by ID. */
	readonly Servers: Readonly<
		Record<
			string,
			AutopilotServer & {
				readonly NodeStatus: string;
				readonly ReadReplica: boolean;
				readonly Status: string;
				readonly Meta: Readonly<Record<string, string>> | null;
				readonly NodeType: string;
			}
		>
	>;
	/** ID of the leader. */
	readonly Leader: string;
	readonly Voters: readonly string[];
	/** Present only with `?lost`, which Consul does not support. */
	readonly LostServers?: readonly LostServer[];
}

/** A failed server that autopilot has removed. It stays listed until it returns or an operator dismisses it. */
export interface LostServer {
	readonly ID: string;
	readonly Name: string;
	readonly Address: string;
	/** When the leader first saw it fail (RFC 3339). Older agents omit this. */
	readonly Failed?: string;
	/** When it was removed (RFC 3339). */
	readonly Removed: string;
	/** Names of the services that ran on it: at most 50, and only those that the token may read. */
	readonly Services: readonly string[];
	/** The total number of service instances that were removed with it. */
	readonly Instances: number;
}

/** Usage counts for a datacenter's catalog. */
export interface CatalogUsage {
	readonly Nodes: number;
	/** Number of distinct services. */
	readonly Services: number;
	readonly ServiceInstances: number;
	/** Number of mesh instances by kind. */
	readonly ConnectServiceInstances: Readonly<Record<string, number>>;
	/** Number of instances, excluding mesh instances and the servers. */
	readonly BillableServiceInstances: number;
}

/** The gossip keys of one gossip pool: the LAN pool of a datacenter, or the WAN pool. */
export interface Keyring {
	readonly WAN: boolean;
	readonly Datacenter: string;
	readonly Segment: string;
	/** Error messages, by member name. */
	readonly Messages?: Readonly<Record<string, string>>;
	/** Number of members that have each key. */
	readonly Keys: Readonly<Record<string, number>> | null;
	/** Number of members that encrypt with each key. */
	readonly PrimaryKeys: Readonly<Record<string, number>> | null;
	readonly NumNodes: number;
}
