import { afterAbout, type Clock, type Timer } from "../../../lib/env/index.ts";
import { DiscoError } from "../../../lib/errors.ts";
import type { Caller } from "./caller.ts";
import { computeCallTimeoutMs } from "./client-caller.ts";
import { createReplyCache } from "./reply-cache.ts";
import type { ServerConnections } from "./servers.ts";

/** How often to check for a new leader while blocking queries are waiting. */
const leaderCheckIntervalMs = 1_000;

/**
 * Creates the caller that a server uses to reach the leader. It makes each call only once. Retries are left to
 * `route.ts`, because this server may have become the leader by the next attempt, and must then handle the call itself.
 *
 * Blocking queries are aborted with `NO_LEADER` when another server takes over, because a previous leader that has
 * crashed or lost power would never reply to them.
 */
export function createLeaderCaller(deps: {
	readonly datacenter: string;
	readonly connections: ServerConnections;
	readonly clock: Clock;
	/** Returns `host:port`, or an empty string if the leader is unknown. */
	readonly leaderAddress: () => string;
	/** Returns whether this server is the leader. */
	readonly isLeader: () => boolean;
}): Caller {
	const { connections, clock } = deps;
	let blockingQueryCount = 0;
	/** Runs while blocking queries are waiting. */
	let timer: Timer | undefined;

	function abortQueriesAtPreviousLeaders(): void {
		const address = deps.leaderAddress();
		// If no leader is known, keep waiting, because this server may only have missed some heartbeats.
		if (address !== "") connections.abortBlockingQueriesExcept(address);
		timer = afterAbout(leaderCheckIntervalMs, clock, abortQueriesAtPreviousLeaders);
	}

	// Returns the leader's address. Fails with `NO_LEADER` if it is unknown or this server is now the leader; the caller
	// then retries.
	function requireLeader(): string {
		const address = deps.leaderAddress();
		if (address !== "" && !deps.isLeader()) return address;
		throw new DiscoError("NO_LEADER", "the cluster has no leader at the moment; try again", { retryable: true });
	}

	return {
		datacenter: deps.datacenter,
		cache: createReplyCache(),
		address: requireLeader,
		async call(method, argument, { waitMs, signal }) {
			const options = { timeoutMs: computeCallTimeoutMs(waitMs), signal, isBlockingQuery: waitMs > 0 };
			const reply = connections.call(requireLeader(), method, argument, options);
			if (!options.isBlockingQuery) return reply;

			// Poll for leader changes for as long as at least one blocking query is waiting.
			if (blockingQueryCount++ === 0) timer = afterAbout(leaderCheckIntervalMs, clock, abortQueriesAtPreviousLeaders);
			try {
				return await reply;
			} finally {
				if (--blockingQueryCount === 0) timer?.cancel();
			}
		},
	};
}
