import type { Clock } from "../../lib/env/index.ts";
import { errorMessage } from "../../lib/errors.ts";
import type { Logger } from "../../lib/log/index.ts";
import type { ServerMember } from "../gossip/pool/index.ts";
import type { Peer, Server } from "../raft/index.ts";

/** How long the result of checking a server is cached. */
const recheckAfterMs = 10_000;

/** A server's current term, and the index of the last entry that it has applied. */
export interface LogProgress {
	readonly term: number;
	readonly appliedIndex: number;
}

/** Decides which servers in the gossip pool may be added to the cluster. */
export interface Admission {
	/**
	 * Queries servers that are not yet in this cluster to find out whether they belong to another one. Servers with a
	 * recent result are skipped. Never fails: a server that does not reply is queried again on the next call.
	 */
	checkCandidates(candidates: readonly ServerMember[]): Promise<void>;
	/** Returns whether the server passed its last check. Returns false if it has not been checked. */
	mayJoin(member: ServerMember): boolean;
}

/**
 * Creates the admission check. It rejects the following servers, and logs each rejected server once:
 * - A server with another cluster's log, which would lose entries that it has acknowledged.
 * - A Consul server, which cannot read disco's log.
 * - A server with a different engine, which does not use this log.
 * - A server that an operator has removed from the cluster.
 * - A server with a log from before a recovery, which may have other entries at the same indexes.
 *
 * Consul itself detects a second cluster by looking for two members with the `bootstrap` tag.
 */
export function createAdmission(parts: {
	/** Returns the cluster's servers. */
	readonly clusterServers: () => readonly Server[];
	/**
	 * Returns `host:port` of each Raft server known to the server at this address, or an empty list if it has no log.
	 * Fails if it does not reply.
	 */
	readonly fetchPeers: (address: string) => Promise<readonly string[]>;
	/** Returns the IDs of those Raft servers. */
	readonly fetchPeerIds: (address: string) => Promise<readonly string[]>;
	/** Returns the progress of the server at this address. */
	readonly fetchProgress: (address: string) => Promise<LogProgress>;
	/** Returns the index of the last entry in the cluster's log. */
	readonly lastIndex: () => number;
	/** Returns whether the cluster was recovered without the server that has this ID and term. */
	readonly hasGivenUp: (id: string, term: number) => boolean;
	/** Returns whether `disco cluster remove` removed the server with this ID. The server may still be running. */
	readonly isRemoved?: (id: string) => boolean;
	readonly clock: Clock;
	readonly logger: Logger;
}): Admission {
	const {
		clusterServers,
		fetchPeers,
		fetchPeerIds,
		fetchProgress,
		lastIndex,
		hasGivenUp,
		isRemoved = () => false,
		clock,
		logger,
	} = parts;
	const results = new Map<
		string,
		{ readonly address: string; readonly mayJoin: boolean; readonly checkedAtMs: number }
	>();
	const loggedIds = new Set<string>();

	async function checkCandidate({ id, name, address, engine }: ServerMember): Promise<void> {
		if (engine === "consul")
			return logRejection(id, name, "it is a Consul server, which cannot read disco's log and snapshots");
		if (engine !== "raft")
			return logRejection(id, name, `it keeps its log in ${engine} (engine), but this cluster uses Raft`);
		if (isRemoved(id)) return logRejection(id, name, "it was removed from the cluster");

		const known = results.get(id);
		const checkedAtMs = clock.monotonicMs();
		if (known?.address === address && checkedAtMs - known.checkedAtMs < recheckAfterMs) return;

		try {
			const why = await findLogConflict({ id, address });
			results.set(id, { address, mayJoin: why === undefined, checkedAtMs });
			if (why !== undefined) logRejection(id, name, why);
		} catch (error) {
			results.delete(id);
			logger.debug("a server that joined the pool is not responding yet", { server: name, error: errorMessage(error) });
		}
	}

	/** Returns the reason why a server must not join with its log, or undefined if it may. */
	async function findLogConflict({ id, address }: Peer): Promise<string | undefined> {
		const peers = await fetchPeers(address);
		const hasEmptyLog = peers.length === 0;
		const isForeign = !hasEmptyLog && !(await isFromThisCluster(address));
		// This call comes last, because it fails if the server's log has stopped. Such a server reports no peers.
		const { term, appliedIndex } = await fetchProgress(address);

		if (hasEmptyLog) return undefined;
		if (!isForeign && hasGivenUp(id, term))
			return "the cluster was recovered without it. Start it with an empty data directory";

		// If the server has applied entries that this cluster does not have, this cluster was started from an empty log on
		// a server that kept its ID, and adding the other server would destroy its data.
		const isAhead = appliedIndex > lastIndex();
		return isForeign || isAhead
			? "it has the data of another cluster. Either the joining server or this server was started with an empty data directory and -bootstrap. Keep both data directories. To find out which directory has the right data, run: disco doctor"
			: undefined;
	}

	/**
	 * Returns whether a server's log originated in this cluster, which is the case if its Raft configuration includes one
	 * of our servers. Servers are compared by ID, because a server with an empty data directory may have started another
	 * cluster at an address that is also in our configuration.
	 */
	async function isFromThisCluster(address: string): Promise<boolean> {
		const ids = await fetchPeerIds(address);
		return clusterServers().some(({ id }) => ids.includes(id));
	}

	function logRejection(id: string, name: string, why: string): void {
		if (loggedIds.has(id)) return;
		loggedIds.add(id);
		logger.error("refused to add a server to the cluster", { server: name, id, why });
	}

	return {
		async checkCandidates(candidates) {
			const ids = new Set(candidates.map(({ id }) => id));
			for (const id of results.keys()) if (!ids.has(id)) results.delete(id);
			for (const id of loggedIds) if (!ids.has(id)) loggedIds.delete(id);

			await Promise.all(candidates.map(checkCandidate));
		},

		mayJoin: ({ id, address }) => {
			const result = results.get(id);
			return result?.mayJoin === true && result.address === address && !isRemoved(id);
		},
	};
}
