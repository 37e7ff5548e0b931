import type { Fragment } from "./keys.ts";

/** How this agent takes part in a cluster of servers. Times are in milliseconds. */
export interface ClusterConfig {
	/** Multiplies all of Raft's timeouts, from 1 to 10. Slow machines and networks need a higher value. */
	readonly raftMultiplier: number;
	/** Whether this server replicates the log but never votes. */
	readonly readReplica: boolean;
	/** Number of log entries after which a snapshot is taken. If undefined, the log's default applies. */
	readonly snapshotAfterEntries: number | undefined;
	/** Number of entries to keep after a snapshot. If undefined, the log's default applies. */
	readonly trailingEntries: number | undefined;
	/** How long a leaving server continues to serve requests. */
	readonly leaveDrainMs: number;
	/** How long a call waits for a leader to be elected. */
	readonly rpcHoldMs: number;
	/** Limits for connections to the server port. 0 means no limit. */
	readonly serverPort: {
		/** Time within which a new connection must finish the TLS handshake and send its first byte. */
		readonly handshakeTimeoutMs: number;
		readonly connectionsPerAddressMax: number;
	};
	/**
	 * The size quota for the replicated state (keys, catalog and so on). If undefined, it is derived from the available
	 * memory.
	 */
	readonly stateBytesMax: number | undefined;
	/** Shortest TTL that a session may have. */
	readonly sessionTtlMinMs: number;
	/** Autopilot's settings for the first leader of a new cluster. Absent fields have their defaults. */
	readonly autopilot: {
		readonly cleanupDeadServers?: boolean;
		readonly lastContactThresholdMs?: number;
		readonly maxTrailingLogs?: number;
		readonly minQuorum?: number;
		readonly serverStabilizationTimeMs?: number;
	};
}

/** Consul's default, which makes the timeouts long enough for the smallest machines. */
const raftMultiplierDefault = 5;

export function clusterConfig(fragment: Fragment): ClusterConfig {
	const { autopilot = {}, limits = {}, performance = {} } = fragment;

	return {
		// `non_voting_server` is the old name of `read_replica`.
		readReplica: fragment.read_replica ?? fragment.non_voting_server ?? false,
		raftMultiplier: performance.raft_multiplier ?? raftMultiplierDefault,
		snapshotAfterEntries: fragment.raft_snapshot_threshold || undefined,
		trailingEntries: fragment.raft_trailing_logs || undefined,
		leaveDrainMs: performance.leave_drain_time ?? 5_000,
		rpcHoldMs: performance.rpc_hold_timeout ?? 7_000,
		serverPort: {
			handshakeTimeoutMs: limits.rpc_handshake_timeout ?? 5_000,
			connectionsPerAddressMax: limits.rpc_max_conns_per_client ?? 100,
		},
		stateBytesMax: limits.state_max_bytes || undefined,
		// As in Consul, 0 selects the default.
		sessionTtlMinMs: fragment.session_ttl_min || 10_000,
		autopilot: {
			...(autopilot.cleanup_dead_servers === undefined ? {} : { cleanupDeadServers: autopilot.cleanup_dead_servers }),
			...(autopilot.last_contact_threshold === undefined
				? {}
				: { lastContactThresholdMs: autopilot.last_contact_threshold }),
			...(autopilot.max_trailing_logs === undefined ? {} : { maxTrailingLogs: autopilot.max_trailing_logs }),
			...(autopilot.min_quorum === undefined ? {} : { minQuorum: autopilot.min_quorum }),
			...(autopilot.server_stabilization_time === undefined
				? {}
				: { serverStabilizationTimeMs: autopilot.server_stabilization_time }),
		},
	};
}
