/** Serf's timeouts and limits. Times are in milliseconds. */
export interface SerfSettings {
	/** How long to wait for one of our broadcasts to be sent. */
	readonly broadcastTimeoutMs: number;
	/** How long to keep running after announcing a leave, so that the announcement can spread. */
	readonly leavePropagateDelayMs: number;
	/** Number of Lamport times for which events and queries are remembered, to detect duplicates. */
	readonly eventBuffer: number;
	/** How often to remove members whose timeout has passed. */
	readonly reapIntervalMs: number;
	/** How long to remember a join or leave announcement about a node that is not known yet. */
	readonly recentIntentTimeoutMs: number;
	/** How often to consider reconnecting to a failed member. */
	readonly reconnectIntervalMs: number;
	/** Time after which a failed member is removed. */
	readonly reconnectTimeoutMs: number;
	/** Time after which a member that left is removed. */
	readonly tombstoneTimeoutMs: number;
	/** Maximum number of queued broadcasts of each kind. */
	readonly queueMax: number;
	/** The default query timeout is this times the gossip interval times the log10 of the pool size (rounded up). */
	readonly queryTimeoutMult: number;
	/** Maximum size of an encoded event. */
	readonly userEventSizeBytesMax: number;
	readonly querySizeBytesMax: number;
	readonly queryResponseSizeBytesMax: number;
	/**
	 * Whether to resolve name conflicts: a node whose name is also in use at another address queries the members, and
	 * stops if most of them recognize the other node.
	 */
	readonly resolvesNameConflicts: boolean;
}

export const serfSettings: SerfSettings = {
	broadcastTimeoutMs: 5_000,
	leavePropagateDelayMs: 1_000,
	eventBuffer: 512,
	reapIntervalMs: 15_000,
	recentIntentTimeoutMs: 300_000,
	reconnectIntervalMs: 30_000,
	reconnectTimeoutMs: 86_400_000,
	tombstoneTimeoutMs: 86_400_000,
	queueMax: 4_096,
	queryTimeoutMult: 16,
	userEventSizeBytesMax: 512,
	querySizeBytesMax: 1_024,
	queryResponseSizeBytesMax: 1_024,
	resolvesNameConflicts: true,
};
