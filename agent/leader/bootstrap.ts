import type { Clock, Timer } from "../../lib/env/index.ts";
import { errorMessage } from "../../lib/errors.ts";
import type { Logger } from "../../lib/log/index.ts";
import type { ServerMember } from "../gossip/pool/index.ts";
import type { Configuration } from "../raft/index.ts";

/** The delay between attempts while servers are missing. */
const retryMs = 1_000;

/**
 * Implements `bootstrap_expect`: starts the cluster once all expected servers are in the pool and none of them belongs
 * to a cluster.
 */
export interface ExpectedServers {
	/** Call this when the pool has changed. */
	poolChanged(): void;
	close(): void;
}

/**
 * Waits for the expected servers and then starts the cluster. Each of them builds the same list (all servers in gossip,
 * sorted by ID), so each can start the cluster on its own. Two groups of the expected size that never saw each other
 * would start two clusters, so operators must start exactly the expected number of servers first and add more later.
 */
export function awaitExpectedServers(parts: {
	/** Number of expected servers, including this one. */
	readonly expect: number;
	/** Servers in the pool, including this one. */
	readonly servers: () => readonly ServerMember[];
	/** ID of this server. */
	readonly selfId: string;
	/** Whether this server has a log now. */
	readonly hasLog: () => boolean;
	/**
	 * Returns `host:port` of each Raft server known to the server at this address, or an empty list if it has no log.
	 * Fails if it does not reply.
	 */
	readonly fetchPeers: (address: string) => Promise<readonly string[]>;
	/** Starts the cluster, like `RaftLog.bootstrap`. */
	readonly begin: (configuration: Configuration) => boolean;
	readonly clock: Clock;
	readonly logger: Logger;
}): ExpectedServers {
	const { expect, servers, selfId, hasLog, fetchPeers, begin, clock, logger } = parts;
	let timer: Timer | undefined;
	let isDone = false;
	let isAttempting = false;
	/** The number of missing servers that was last logged, so that the same message is not repeated. */
	let loggedMissingCount = 0;
	let loggedMismatch = "";

	function logMissing(count: number): void {
		if (count === loggedMissingCount) return;
		loggedMissingCount = count;
		const servers = count === 1 ? "1 more server" : `${count} more servers`;
		logger.info(`waiting for ${servers} to join before the cluster can start`, {
			expected: expect,
			joined: expect - count,
		});
	}

	/**
	 * Logs that a server has a different `bootstrap_expect`. Each mismatch is logged only once, because an attempt runs
	 * every second.
	 */
	function logMismatch({ name, expect: theirs }: ServerMember): void {
		const mismatch = `${name} ${theirs}`;
		if (mismatch === loggedMismatch) return;
		loggedMismatch = mismatch;
		logger.error("the servers have different values for bootstrap_expect; use the same value on all of them", {
			server: name,
			theirs,
			ours: expect,
		});
	}

	async function attempt(): Promise<void> {
		const aliveServers = servers().filter(({ status, engine }) => status === "alive" && engine === "raft");
		const bootstrapped = aliveServers.find((server) => server.bootstrap);
		if (bootstrapped !== undefined) {
			logger.info(
				"another server was started with bootstrap and has a cluster; this server waits until that cluster adds it",
				{
					server: bootstrapped.name,
				},
			);
			isDone = true;
			return;
		}

		const mismatched = aliveServers.find((server) => server.expect !== 0 && server.expect !== expect);
		if (mismatched !== undefined) {
			logMismatch(mismatched);
			return;
		}

		const voters = aliveServers.filter(({ voter }) => voter).sort((a, b) => (a.id < b.id ? -1 : 1));
		if (voters.length < expect) return logMissing(expect - voters.length);
		// A read replica does not start the cluster. It waits until the voters add it.
		if (!voters.some(({ id }) => id === selfId)) return;

		const peers = await Promise.all(voters.filter(({ id }) => id !== selfId).map(({ address }) => fetchPeers(address)));
		if (isDone || hasLog()) return;
		if (peers.some(({ length }) => length > 0)) {
			logger.info("the other servers already have a cluster; this server waits until that cluster adds it");
			isDone = true;
			return;
		}

		const hasBootstrapped = begin({ servers: voters.map(({ id, address }) => ({ id, address, voter: true })) });
		isDone = true;
		if (hasBootstrapped)
			logger.info("all expected servers have joined; starting the cluster", { servers: voters.length });
	}

	function attemptWithRetry(): void {
		if (hasLog()) isDone = true;
		if (isDone || isAttempting) return;

		isAttempting = true;
		timer?.cancel();
		attempt()
			.catch((error: unknown) =>
				logger.debug("an expected server is not responding yet; trying again", { error: errorMessage(error) }),
			)
			.finally(() => {
				isAttempting = false;
				if (!isDone) timer = clock.after(retryMs, attemptWithRetry);
			});
	}

	attemptWithRetry();

	return {
		poolChanged: attemptWithRetry,
		close() {
			isDone = true;
			timer?.cancel();
		},
	};
}
