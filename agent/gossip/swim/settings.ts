/** The timeouts and limits of one pool. Times are in milliseconds. */
export interface SwimSettings {
	/** Time limit for one exchange over a stream. */
	readonly streamTimeoutMs: number;
	/** Number of members that ping an unresponsive member on our behalf. */
	readonly indirectChecks: number;
	/** Multiplied by the log10 of the pool size (rounded up) to give the number of times that a broadcast is sent. */
	readonly retransmitMult: number;
	/** Multiplied by the probe interval and the log10 of the pool size to give the minimum suspicion timeout. */
	readonly suspicionMult: number;
	/**
	 * The maximum suspicion timeout, as a multiple of the minimum. Confirmations from other members shorten the timeout
	 * towards the minimum (Lifeguard), so with 1 they have no effect.
	 */
	readonly suspicionMaxTimeoutMult: number;
	/** How often to exchange the full state with a random member. Large pools use a multiple of this. */
	readonly pushPullIntervalMs: number;
	readonly probeIntervalMs: number;
	/** How long to wait for the ack to a direct ping before trying other paths. */
	readonly probeTimeoutMs: number;
	/** Number of random members that each round of gossip is sent to. */
	readonly gossipNodes: number;
	readonly gossipIntervalMs: number;
	/** How long dead members still receive gossip, so that one that was wrongly declared dead can refute it. */
	readonly gossipToTheDeadMs: number;
	/** The exclusive upper limit of this member's health score (see `Awareness`); 1 turns the score off. */
	readonly awarenessMax: number;
	/** How long a dead member's name stays reserved for its address; 0 means forever. */
	readonly deadNodeReclaimMs: number;
	/** Whether a member that does not reply to datagrams is also pinged over a stream. */
	readonly streamPings: boolean;
	/** Maximum size of a packet. */
	readonly packetSizeBytesMax: number;
}

/** For members in one datacenter. */
const lanSettings: SwimSettings = {
	streamTimeoutMs: 10_000,
	indirectChecks: 3,
	retransmitMult: 4,
	suspicionMult: 4,
	suspicionMaxTimeoutMult: 6,
	pushPullIntervalMs: 30_000,
	probeIntervalMs: 1_000,
	probeTimeoutMs: 500,
	gossipNodes: 3,
	gossipIntervalMs: 200,
	gossipToTheDeadMs: 30_000,
	awarenessMax: 8,
	deadNodeReclaimMs: 0,
	streamPings: true,
	packetSizeBytesMax: 1_400,
};

/** For members in different datacenters. */
const wanSettings: SwimSettings = {
	...lanSettings,
	streamTimeoutMs: 30_000,
	suspicionMult: 6,
	pushPullIntervalMs: 60_000,
	probeIntervalMs: 5_000,
	probeTimeoutMs: 3_000,
	gossipNodes: 4,
	gossipIntervalMs: 500,
	gossipToTheDeadMs: 60_000,
};

/** For members on one machine. */
const localSettings: SwimSettings = {
	...lanSettings,
	streamTimeoutMs: 1_000,
	indirectChecks: 1,
	retransmitMult: 2,
	suspicionMult: 3,
	pushPullIntervalMs: 15_000,
	probeTimeoutMs: 200,
	gossipIntervalMs: 100,
	gossipToTheDeadMs: 15_000,
};

/** Preset settings for each kind of network between the members. */
export const swimPresets = { lan: lanSettings, wan: wanSettings, local: localSettings } as const;
