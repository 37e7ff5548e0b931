/** Serf's timeouts and limits. Times are in milliseconds. */
export interface SerfSettings {
	/** How long to wait for one of our broadcasts to be sent. */
	readonly broadcastTimeoutMs: number;
	/** How long to keep running after announcing a leave, so that the announcement can spread. */
	readonly leavePropagateDelayMs: number;
	/** Number of Lamport times for which events and queries are remembered, to detect duplicates. */
	readonly eventBuffer: number;
	readonly reapIntervalMs: number;
	readonly recentIntentTimeoutMs: number;
	readonly reconnectIntervalMs: number;
	/** Time after which a failed member is removed. */
	readonly reconnectTimeoutMs: number;
	/** Time after which a member that left is removed. */
	readonly tombstoneTimeoutMs: number;
	/** Maximum number of queued broadcasts of each kind. */
	readonly queueMax: number;
	readonly queryTimeoutMult: number;
	/** Maximum size of an encoded event. */
	readonly userEventSizeBytesMax: number;
	readonly querySizeBytesMax: number;
	readonly queryResponseSizeBytesMax: number;
	/**
	 * Whether a node whose name is in use at another address polls the members, and stops if most of them recognize the
	 * other node.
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
