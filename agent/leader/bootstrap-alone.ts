import type { Clock, Timer } from "../../lib/env/index.ts";
import { errorMessage } from "../../lib/errors.ts";
import type { Logger } from "../../lib/log/index.ts";
import type { ServerMember } from "../gossip/pool/index.ts";

/** The longest time to wait for the first attempt to join other agents. */
const joinMsMax = 10_000;
/** The delay between attempts while another server is not responding. */
const retryMs = 1_000;

/**
 * The number of failed attempts after which the reason is logged as a warning. A server that is merely starting up
 * responds before then, so it causes no warning.
 */
const attemptsBeforeWarning = 10;

/** Implements `bootstrap` for a server that has an empty log and is also configured to join other agents. */
export interface GuardedBootstrap {
	/** Call this when the first attempt to join other agents has ended, successfully or not. */
	joinTried(): void;
	close(): void;
}

/**
 * Bootstraps a single-server cluster, unless the pool already has a cluster. Without this check, a server whose data
 * directory was wiped, but whose configuration still has `bootstrap`, would start an empty cluster next to the one with
 * the data.
 */
export function bootstrapUnlessClusterExists(parts: {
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
	/** Bootstraps the cluster. */
	readonly begin: () => void;
	readonly clock: Clock;
	readonly logger: Logger;
}): GuardedBootstrap {
	const { servers, selfId, hasLog, fetchPeers, begin, clock, logger } = parts;
	let isDone = false;
	let hasStarted = false;
	let failedCount = 0;
	let timer: Timer | undefined = clock.after(joinMsMax, joinTried);

	async function attempt(): Promise<void> {
		const others = servers().filter(
			({ id, status, engine }) => id !== selfId && status === "alive" && engine === "raft",
		);
		const replies = await Promise.all(
			others.map(async ({ name, address }) => ({ name, hasLog: (await fetchPeers(address)).length > 0 })),
		);
		if (isDone || hasLog()) return;

		const serverWithLog = replies.find((each) => each.hasLog);
		if (serverWithLog !== undefined) {
			isDone = true;
			logger.warn(
				"the pool already has a cluster, so -bootstrap has no effect: this server waits until that cluster adds it. Remove -bootstrap. If the existing cluster has no leader, run disco doctor to see how to recover its data",
				{ server: serverWithLog.name },
			);
			return;
		}

		// If several servers with `bootstrap` start at the same time, the one with the lowest ID bootstraps the cluster,
		// and the others find its log.
		const lowerIdServer = others.find(({ id, bootstrap }) => bootstrap && id < selfId);
		if (lowerIdServer !== undefined)
			throw new Error(`${lowerIdServer.name} was also started with -bootstrap and will bootstrap the cluster`);

		isDone = true;
		begin();
	}

	function logWaiting(error: unknown): void {
		const level = ++failedCount === attemptsBeforeWarning ? "warn" : "debug";
		logger[level](
			"not bootstrapping a cluster yet, because another server in the pool is not responding and may already belong to a cluster; trying again",
			{ error: errorMessage(error) },
		);
	}

	function attemptWithRetry(): void {
		attempt()
			.catch(logWaiting)
			.finally(() => {
				if (!isDone && !hasLog()) timer = clock.after(retryMs, attemptWithRetry);
			});
	}

	function joinTried(): void {
		timer?.cancel();
		if (hasStarted || isDone) return;
		hasStarted = true;
		attemptWithRetry();
	}

	return {
		joinTried,
		close() {
			isDone = true;
			timer?.cancel();
		},
	};
}
