import type { Clock } from "../../lib/env/index.ts";
import { DiscoError } from "../../lib/errors.ts";
import type { LogState } from "../raft/index.ts";
import type { RaftServer, ServerHealth } from "./endpoints.ts";

/** Lists and manages the servers in the Raft configuration. The code that creates the replicated log provides it. */
export interface ServerPool {
	servers(): readonly RaftServer[];
	/** Returns the log index at which the servers last changed; 0 if they never changed. */
	changeIndex(): number;
	/** Returns the newest data format that all servers support. If absent, that is the current format. */
	readonly dataFormat?: () => number;
	/**
	 * Returns how many of the healthy voters may fail before writes become impossible. If absent, it is the number of
	 * healthy voters beyond a quorum.
	 */
	readonly failureTolerance?: (healthyCount: number) => number;
	/** Returns the health of every server. Only the leader knows it. */
	health(): readonly ServerHealth[];
	/**
	 * Removes a server from the Raft configuration; it must be one of `servers`. Fails with `PEER_LAST` if it is the only
	 * voter, or with any error that changing the configuration can cause.
	 */
	remove(id: string): Promise<void>;
	/**
	 * Resolves once the server with this ID or, without an ID, the most suitable one is the leader. Fails with
	 * `TRANSFER_REFUSED` or `TRANSFER_FAILED`.
	 */
	transferLeadership(id: string | undefined): Promise<void>;
}

/**
 * Fails with `SERVERS_OUTDATED` if any server would not understand commands in this data format. `feature` is the
 * subject of the error message, such as "rotating the CA".
 */
export function requireDataFormat(pool: ServerPool | undefined, format: number, feature: string): void {
	const supportedFormat = pool?.dataFormat?.() ?? format;
	if (supportedFormat >= format) return;

	const text = `${feature} needs a newer disco on all servers, and every server must be in the gossip pool. To see the servers' versions, run: disco members`;
	throw new DiscoError("SERVERS_OUTDATED", text, { retryable: true });
}

export function lastPeerError(id: string): DiscoError {
	return new DiscoError("PEER_LAST", `server ${JSON.stringify(id)} cannot be removed because it is the only voter`);
}

/**
 * Returns the pool of a standalone server. It contains only that server, which is healthy while its log accepts writes.
 */
export function createSingleServerPool(deps: {
	/** The node ID. */
	readonly id: string;
	readonly node: string;
	/** `host:port` of its server port. */
	readonly address: string;
	readonly version: string;
	readonly log: { state(): LogState };
	readonly clock: Clock;
}): ServerPool {
	const { id, node, address, version, log } = deps;
	const stableSinceMs = deps.clock.nowMs();

	function server(): RaftServer {
		return { id, node, address, leader: log.state().role === "leader", voter: true };
	}

	return {
		servers: () => [server()],
		changeIndex: () => 0,
		remove: () => Promise.reject(lastPeerError(id)),
		transferLeadership: () =>
			Promise.reject(new DiscoError("TRANSFER_REFUSED", "there is no other server to transfer leadership to")),
		health: () => {
			const { role, term, lastIndex } = log.state();
			return [
				{
					...server(),
					serfStatus: "alive",
					version,
					lastContactMs: 0,
					lastTerm: term,
					lastIndex,
					healthy: role === "leader",
					stableSinceMs,
				},
			];
		},
	};
}
