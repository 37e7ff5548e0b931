import type { Clock, Timer } from "../../lib/env/index.ts";
import type { Logger } from "../../lib/log/index.ts";
import type { Peer } from "../raft/index.ts";

/** How often a server checks that the leader is in the gossip pool. */
const checkIntervalMs = 10_000;
/** How long the leader may be missing from the gossip pool, for example while it starts. */
const missingMsMax = 60_000;

/**
 * Logs an error if the leader has been missing from gossip for a long time, which probably means that two clusters use
 * the same etcd keys. Returns a function that stops the check.
 */
export function reportUnknownLeader(parts: {
	readonly self: Peer;
	/** Returns the leader according to etcd. */
	readonly leader: () => Peer | undefined;
	/** Returns whether a server with this ID is in the gossip pool. */
	readonly isKnown: (id: string) => boolean;
	readonly clock: Clock;
	readonly logger: Logger;
}): () => void {
	const { self, isKnown, clock, logger } = parts;
	let timer: Timer | undefined;
	let missing: { readonly id: string; readonly sinceMs: number } | undefined;
	let loggedLeaderId = "";

	function checkLeader(): void {
		timer = clock.after(checkIntervalMs, checkLeader);

		const leader = parts.leader();
		if (leader === undefined || leader.id === self.id || isKnown(leader.id)) {
			missing = undefined;
			return;
		}

		const nowMs = clock.monotonicMs();
		if (missing?.id !== leader.id) missing = { id: leader.id, sinceMs: nowMs };
		if (nowMs - missing.sinceMs < missingMsMax || loggedLeaderId === leader.id) return;

		loggedLeaderId = leader.id;
		logger.error(
			"the leader in etcd is not in the gossip pool. If that leader belongs to another cluster, the two clusters are using the same etcd keys: stop one cluster and give it a different prefix (-engine=etcd://HOST/PREFIX). Otherwise, join the servers with -retry-join",
			{ leader: leader.address },
		);
	}

	timer = clock.after(checkIntervalMs, checkLeader);
	return () => timer?.cancel();
}
