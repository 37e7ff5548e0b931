import type { Clock } from "../../lib/env/index.ts";
import { DiscoError } from "../../lib/errors.ts";
import type { LogState } from "../raft/index.ts";
import type { RaftServer, ServerHealth } from "./endpoints.ts";

/** The servers in the Raft configuration, as the code that created the log knows them. */
export interface ServerPool {
	servers(): readonly RaftServer[];
	/** Returns the log index at which the servers last changed; 0 if they never changed. */
	changeIndex(): number;
	/** Returns whether every server can apply the commands that newer versions added; if absent, they can. */
	readonly knowNewCommands?: () => boolean;
	/** Returns the newest data format that all servers know; if absent, it is the present one. */
	readonly dataFormat?: () => number;
	/** Returns how many of the healthy voters may fail before nothing can be written; if absent, a majority has to be left. */
	readonly failureTolerance?: (healthyCount: number) => number;
	/** Returns the health of every server. Only the leader knows it. */
	health(): readonly ServerHealth[];
	/**
	 * Removes a server from the Raft configuration; it must be one of `servers`. Fails with `PEER_LAST`, and as changes of the log's
	 * configuration do.
	 */
	remove(id: string): Promise<void>;
	/** Resolves when this server or, without an ID, the most suitable one leads. Fails with `TRANSFER_REFUSED` or `TRANSFER_FAILED`. */
	transferLeadership(id: string | undefined): Promise<void>;
}

/** Fails with `SERVERS_OUTDATED` if a server would not understand commands of this data format. `what` is the subject of the error. */
export function requireDataFormat(pool: ServerPool | undefined, format: number, what: string): void {
	if ((pool?.dataFormat?.() ?? format) >= format) return;
	const text = `${what} needs a newer disco on all servers, and all of them in the gossip pool; disco members shows their versions`;
	throw new DiscoError("SERVERS_OUTDATED", text, { retryable: true });
}

export function lastPeer(id: string): DiscoError {
	return new DiscoError("PEER_LAST", `server ${JSON.stringify(id)} is the only one that votes; it cannot be removed`);
}

/** Returns the pool of a server that stands alone: only itself, healthy while its log accepts writes. */
export function createLonelyServerPool(parts: {
	/** Node id. */
	readonly id: string;
	readonly node: string;
	/** `host:port` of its server port. */
	readonly address: string;
	readonly version: string;
	readonly log: { state(): LogState };
	readonly clock: Clock;
}): ServerPool {
	const { id, node, address, version, log } = parts;
	const stableSinceMs = parts.clock.nowMs();

	function server(): RaftServer {
		return { id, node, address, leader: log.state().role === "leader", voter: true };
	}

	return {
		servers: () => [server()],
		changeIndex: () => 0,
		remove: () => Promise.reject(lastPeer(id)),
		transferLeadership: () =>
			Promise.reject(new DiscoError("TRANSFER_REFUSED", "there is no other server that could lead")),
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
