import { type Clock, type Random, shuffle } from "../../../lib/env/index.ts";
import { DiscoError, errorCode, errorMessage } from "../../../lib/errors.ts";
import type { Logger } from "../../../lib/log/index.ts";
import { methods } from "../wire/methods.ts";
import type { CalledMethod } from "../wire/rpc.ts";
import { type Caller, type CallKind, withWait } from "./caller.ts";
import { createHold, isUnreachable, mayTryAgain, restOfWait } from "./hold.ts";
import { createLeaderChoice } from "./leader-choice.ts";
import { createReplyCache } from "./reply-cache.ts";
import type { Servers } from "./servers.ts";

/** Limits a call without a wait. A call with a wait may take the wait, a sixteenth of it (the server's jitter) and the grace period. */
const callTimeoutMs = 60_000;
const waitGraceMs = 7_000;
/**
 * A client chooses another server every two to three minutes. In large datacenters it does so less often, so that about 64 agents a
 * second choose each server.
 */
const rebalanceMsMin = 120_000;
const rebalancesPerSecond = 64;
const pingTimeoutMs = 5_000;
const quietMs = 10_000;
/** The list of servers is reused for this long, because the gossip pool may have thousands of members to search. */
const serversAgeMsMax = 100;

export function timeoutMsOf(waitMs: number): number {
	return waitMs === 0 ? callTimeoutMs : waitMs + waitMs / 16 + waitGraceMs;
}

export interface ChoosingDependencies {
	readonly datacenter: string;
	readonly connections: Servers;
	readonly clock: Clock;
	readonly random: Random;
	readonly logger: Logger;
	/** Returns `host:port` of every server that gossip reports as alive. */
	readonly servers: () => readonly string[];
	/** Returns the number of agents in the datacenter. */
	readonly memberCount?: () => number;
	readonly holdTimeoutMs: number;
}

export interface ChoosingCaller extends Caller {
	close(): void;
}

/**
 * Returns the caller of a client agent. Calls go to the first server of a shuffled list. A server that cannot be reached, or that
 * knows no leader, moves to the end. The list is shuffled again from time to time, so that agents also use servers that joined later.
 *
 * Calls that only the leader can answer go to the leader itself while it is known and answers, because any other server would forward
 * them.
 */
export function createChoosingCaller(deps: ChoosingDependencies): ChoosingCaller {
	const { connections, clock, random, logger } = deps;
	const hold = createHold(deps);
	const leader = createLeaderChoice({ ...deps, servers: current });
	/** When the last warning about a server was logged, by address. */
	const warnedMs = new Map<string, number>();
	let order: readonly string[] = [];
	let orderedMs = Number.NEGATIVE_INFINITY;
	let timer = clock.after(nextRebalanceMs(), rebalance);

	/** Returns the known servers in the order of preference. Earlier ones keep their order, and new ones follow in random order. */
	function current(): readonly string[] {
		const nowMs = clock.monotonicMs();
		if (nowMs - orderedMs < serversAgeMsMax && order.length > 0) return order;
		orderedMs = nowMs;
		const known = deps.servers();
		if (known.length === order.length && order.every((each) => known.includes(each))) return order;
		const stayed = order.filter((each) => known.includes(each));
		order = [
			...stayed,
			...shuffle(
				known.filter((each) => !stayed.includes(each)),
				random,
			),
		];
		connections.keepOnly(order);
		for (const each of warnedMs.keys()) if (!order.includes(each)) warnedMs.delete(each);
		return order;
	}

	/** Warns at most once in a while about each server, because every waiting request tries it again and again. */
	function noteUnreachable(address: string, method: string, error: unknown): void {
		const nowMs = clock.monotonicMs();
		const isQuiet = nowMs - (warnedMs.get(address) ?? Number.NEGATIVE_INFINITY) < quietMs;
		if (!isQuiet) warnedMs.set(address, nowMs);
		const fields = { server: address, method, error: errorMessage(error) };
		logger[isQuiet ? "debug" : "warn"]("a server does not answer; trying the next one", fields);
	}

	function moveToEnd(address: string): void {
		if (order[0] === address) order = [...order.slice(1), address];
	}

	function nextRebalanceMs(): number {
		const servers = Math.max(1, deps.servers().length);
		const spreadMs = ((deps.memberCount?.() ?? 0) / servers / rebalancesPerSecond) * 1000;
		return Math.max(rebalanceMsMin * (1 + random.next() / 2), spreadMs);
	}

	function rebalance(): void {
		timer = clock.after(nextRebalanceMs(), rebalance);
		void chooseAnew();
	}

	/** Shuffles the servers, and puts the first one that answers a ping in front. */
	async function chooseAnew(): Promise<void> {
		const shuffled = shuffle(current(), random);
		for (const address of shuffled) {
			try {
				await connections.call(address, methods.ping, {}, { timeoutMs: pingTimeoutMs });
				order = [address, ...shuffled.filter((each) => each !== address)];
				return;
			} catch (error) {
				logger.debug("a server does not answer a ping", { server: address, error: errorMessage(error) });
			}
		}
	}

	/** Fails with `SERVERS_UNKNOWN`. */
	function chosen(): string {
		const [address] = current();
		if (address !== undefined) return address;
		throw new DiscoError("SERVERS_UNKNOWN", "no servers known; join the cluster with -retry-join", { retryable: true });
	}

	return {
		datacenter: deps.datacenter,
		cache: createReplyCache(),
		address: chosen,
		call<Argument, Reply>(method: CalledMethod<Argument, Reply>, argument: Argument, kind: CallKind): Promise<Reply> {
			const beganMs = clock.monotonicMs();

			async function ask(address: string): Promise<Reply> {
				const waitMs = restOfWait(kind.waitMs, clock.monotonicMs() - beganMs);
				const options = { timeoutMs: timeoutMsOf(waitMs), signal: kind.signal };
				try {
					return await connections.call(address, method, withWait(argument, waitMs), options);
				} catch (error) {
					if (isUnreachable(error)) noteUnreachable(address, method.name, error);
					// A server without a leader may be cut off from other servers that have one.
					if (isUnreachable(error) || errorCode(error) === "NO_LEADER") moveToEnd(address);
					throw error;
				}
			}

			async function askLeader(address: string): Promise<Reply> {
				try {
					return await ask(address);
				} catch (error) {
					if (isUnreachable(error) || errorCode(error) === "NO_LEADER") leader.failed();
					if (!mayTryAgain(error, kind.isRead)) throw error;
				}
				return ask(chosen());
			}

			return hold.run(() => {
				const address = kind.isForLeader === true ? leader.current() : undefined;
				return address === undefined ? ask(chosen()) : askLeader(address);
			}, kind);
		},
		close: () => timer.cancel(),
	};
}
