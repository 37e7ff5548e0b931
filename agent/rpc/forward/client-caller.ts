import { type Clock, type Random, shuffle } from "../../../lib/env/index.ts";
import { DiscoError, errorCode, errorMessage } from "../../../lib/errors.ts";
import type { Logger } from "../../../lib/log/index.ts";
import { methods } from "../wire/methods.ts";
import type { CalledMethod } from "../wire/rpc.ts";
import { type Caller, type CallKind, withWait } from "./caller.ts";
import { createHold, isSafeToRetry, isUnreachable, remainingWaitMs } from "./hold.ts";
import { createLeaderTracker } from "./leader-tracker.ts";
import { createReplyCache } from "./reply-cache.ts";
import type { ServerConnections } from "./servers.ts";

/**
 * The timeout for a non-blocking call. A blocking query gets its wait time, plus a sixteenth of it (the server's
 * jitter), plus the grace period.
 */
const callTimeoutMs = 60_000;
const waitGraceMs = 7_000;
/**
 * A client switches to another server every two to three minutes. In large datacenters it does so less often, so that
 * each server gets about 64 switching agents per second.
 */
const rebalanceIntervalMsMin = 120_000;
const rebalancesPerSecond = 64;
const pingTimeoutMs = 5_000;
const warnIntervalMs = 10_000;
/** The list of servers is reused for this long, because the gossip pool may have thousands of members to search. */
const serversAgeMsMax = 100;

export function computeCallTimeoutMs(waitMs: number): number {
	return waitMs === 0 ? callTimeoutMs : waitMs + waitMs / 16 + waitGraceMs;
}

export interface ClientCallerDependencies {
	readonly datacenter: string;
	readonly connections: ServerConnections;
	readonly clock: Clock;
	readonly random: Random;
	readonly logger: Logger;
	/** Returns the `host:port` of every server that gossip reports as alive. */
	readonly servers: () => readonly string[];
	/** Returns the number of agents in the datacenter. */
	readonly memberCount?: () => number;
	/** How long a call is retried while there is no leader or no reachable server. */
	readonly holdTimeoutMs: number;
}

export interface ClientCaller extends Caller {
	close(): void;
}

/**
 * Creates the caller for a client agent. Calls go to the first server in a shuffled list. A server that is unreachable
 * or has no leader moves to the end. The list is reshuffled periodically, so that agents also use servers that joined
 * later.
 *
 * Calls that only the leader can handle go straight to the leader as long as it is known and reachable, because any
 * other server would have to forward them.
 */
export function createClientCaller(deps: ClientCallerDependencies): ClientCaller {
	const { connections, clock, random, logger } = deps;
	// Retries failed calls for up to `holdTimeoutMs`.
	const hold = createHold(deps);
	const leader = createLeaderTracker({ ...deps, servers: orderedServers });
	/** When the last warning about a server was logged, by address. */
	const lastWarningAtMs = new Map<string, number>();
	let order: readonly string[] = [];
	let orderedAtMs = Number.NEGATIVE_INFINITY;
	let timer = clock.after(nextRebalanceMs(), rebalance);

	/**
	 * Returns the known servers in order of preference. Existing servers keep their order, and new ones follow in random
	 * order.
	 */
	function orderedServers(): readonly string[] {
		const nowMs = clock.monotonicMs();
		if (nowMs - orderedAtMs < serversAgeMsMax && order.length > 0) return order;
		orderedAtMs = nowMs;

		const aliveServers = deps.servers();
		if (aliveServers.length === order.length && order.every((each) => aliveServers.includes(each))) return order;

		const retained = order.filter((each) => aliveServers.includes(each));
		const added = aliveServers.filter((each) => !retained.includes(each));
		order = [...retained, ...shuffle(added, random)];

		connections.closeAllExcept(order);
		for (const each of lastWarningAtMs.keys()) if (!order.includes(each)) lastWarningAtMs.delete(each);
		return order;
	}

	/**
	 * Logs an unreachable server. Warnings are rate-limited per server, because every waiting request keeps retrying it.
	 */
	function logUnreachable(address: string, method: string, error: unknown): void {
		const nowMs = clock.monotonicMs();
		const warnedRecently = nowMs - (lastWarningAtMs.get(address) ?? Number.NEGATIVE_INFINITY) < warnIntervalMs;
		if (!warnedRecently) lastWarningAtMs.set(address, nowMs);

		const fields = { server: address, method, error: errorMessage(error) };
		logger[warnedRecently ? "debug" : "warn"]("a server is not responding; trying the next one", fields);
	}

	function moveToEnd(address: string): void {
		if (order[0] === address) order = [...order.slice(1), address];
	}

	function nextRebalanceMs(): number {
		const servers = Math.max(1, deps.servers().length);
		const spreadMs = ((deps.memberCount?.() ?? 0) / servers / rebalancesPerSecond) * 1000;
		return Math.max(rebalanceIntervalMsMin * (1 + random.next() / 2), spreadMs);
	}

	function rebalance(): void {
		timer = clock.after(nextRebalanceMs(), rebalance);
		void reshuffle();
	}

	/** Shuffles the servers, and moves the first one that responds to a ping to the front. */
	async function reshuffle(): Promise<void> {
		const shuffled = shuffle(orderedServers(), random);
		for (const address of shuffled) {
			try {
				await connections.call(address, methods.ping, {}, { timeoutMs: pingTimeoutMs });
				order = [address, ...shuffled.filter((each) => each !== address)];
				return;
			} catch (error) {
				logger.debug("a server did not respond to a ping", { server: address, error: errorMessage(error) });
			}
		}
	}

	/** Returns the server to call next. Fails with `SERVERS_UNKNOWN`. */
	function preferredServer(): string {
		const [address] = orderedServers();
		if (address !== undefined) return address;
		throw new DiscoError("SERVERS_UNKNOWN", "no servers known; join the cluster with -retry-join", { retryable: true });
	}

	return {
		datacenter: deps.datacenter,
		cache: createReplyCache(),
		address: preferredServer,
		call<Argument, Reply>(method: CalledMethod<Argument, Reply>, argument: Argument, kind: CallKind): Promise<Reply> {
			const startedAtMs = clock.monotonicMs();

			async function callServer(address: string): Promise<Reply> {
				const waitMs = remainingWaitMs(kind.waitMs, clock.monotonicMs() - startedAtMs);
				const options = { timeoutMs: computeCallTimeoutMs(waitMs), signal: kind.signal };
				try {
					return await connections.call(address, method, withWait(argument, waitMs), options);
				} catch (error) {
					if (isUnreachable(error)) logUnreachable(address, method.name, error);
					// A server without a leader may be partitioned from other servers that have one, so try those first.
					if (isUnreachable(error) || errorCode(error) === "NO_LEADER") moveToEnd(address);
					throw error;
				}
			}

			// Calls the presumed leader. If that fails and a retry is safe, falls back to the preferred server.
			async function callLeader(address: string): Promise<Reply> {
				try {
					return await callServer(address);
				} catch (error) {
					if (isUnreachable(error) || errorCode(error) === "NO_LEADER") leader.markFailed();
					if (!isSafeToRetry(error, kind.isRead)) throw error;
				}
				return callServer(preferredServer());
			}

			return hold.run(() => {
				const address = kind.isForLeader === true ? leader.current() : undefined;
				return address === undefined ? callServer(preferredServer()) : callLeader(address);
			}, kind);
		},
		close: () => timer.cancel(),
	};
}
