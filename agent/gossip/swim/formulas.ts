/**
 * Returns the minimum time that a suspected member has to refute the suspicion:
 * `multiplier * log10(nodeCount) * probeIntervalMs`. The logarithm is at least 1, and is truncated to three decimals as
 * in memberlist.
 */
export function suspicionMinMs(multiplier: number, nodeCount: number, probeIntervalMs: number): number {
	const scale = Math.max(1, Math.log10(Math.max(1, nodeCount)));
	return (multiplier * Math.floor(scale * 1000) * probeIntervalMs) / 1000;
}

/**
 * Returns the time until a suspicion expires, as defined by the Lifeguard extensions to SWIM. The timeout starts at
 * `maxMs` and shrinks to `minMs` once `expectedConfirmations` members have confirmed the suspicion; each confirmation
 * shortens it less than the one before. A result of zero or less means that the suspicion has expired.
 */
export function suspicionRemainingMs(options: {
	readonly confirmations: number;
	readonly expectedConfirmations: number;
	readonly elapsedMs: number;
	readonly minMs: number;
	readonly maxMs: number;
}): number {
	const { confirmations, expectedConfirmations, elapsedMs, minMs, maxMs } = options;
	const fraction = Math.log(confirmations + 1) / Math.log(expectedConfirmations + 1);
	const totalMs = Math.floor(maxMs - fraction * (maxMs - minMs));
	return Math.max(totalMs, minMs) - elapsedMs;
}

/** Returns how many times a broadcast is sent. */
export function retransmitLimit(multiplier: number, nodeCount: number): number {
	return multiplier * Math.ceil(Math.log10(nodeCount + 1));
}

/**
 * Returns the interval between push/pulls (full state exchanges). It is longer in larger pools, because each push/pull
 * carries more data.
 */
export function pushPullIntervalMs(intervalMs: number, nodeCount: number): number {
	const scaleThreshold = 32;
	if (nodeCount <= scaleThreshold) return intervalMs;
	return intervalMs * (Math.ceil(Math.log2(nodeCount) - Math.log2(scaleThreshold)) + 1);
}
