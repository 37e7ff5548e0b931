import { afterAbout, type Clock, type Timer } from "../../../lib/env/index.ts";
import { DiscoError } from "../../../lib/errors.ts";
import type { Caller } from "./caller.ts";
import { computeCallTimeoutMs } from "./client-caller.ts";
import { createReplyCache } from "./reply-cache.ts";
import type { ServerConnections } from "./servers.ts";

/** How often to check for a new leader while blocking queries are waiting. */
const leaderCheckMs = 1_000;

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
	readonly leads: () => boolean;
}): Caller {
	const { connections, clock } = deps;
	let waitCount = 0;
	/** Runs while blocking queries are waiting. */
	let timer: Timer | undefined;

	function endWaitsAtPreviousLeaders(): void {
		const address = deps.leaderAddress();
		// If no leader is known, keep waiting, because this server may only have missed some heartbeats.
		if (address !== "") connections.endWaitsExcept(address);
		timer = afterAbout(leaderCheckMs, clock, endWaitsAtPreviousLeaders);
	}

	// Returns the leader's address. Fails with `NO_LEADER` if it is unknown or this server is now the leader; the caller
	// then retries.
	function requireLeader(): string {
		const address = deps.leaderAddress();
		if (address !== "" && !deps.leads()) return address;
		throw new DiscoError("NO_LEADER", "the cluster has no leader at the moment; try again", { retryable: true });
	}

	return {
		datacenter: deps.datacenter,
		cache: createReplyCache(),
		address: requireLeader,
		async call(method, argument, { waitMs, signal }) {
			const options = { timeoutMs: computeCallTimeoutMs(waitMs), signal, isWait: waitMs > 0 };
			const reply = connections.call(requireLeader(), method, argument, options);
			if (!options.isWait) return reply;

			// Poll for leader changes for as long as at least one blocking query is waiting.
			if (waitCount++ === 0) timer = afterAbout(leaderCheckMs, clock, endWaitsAtPreviousLeaders);
			try {
				return await reply;
			} finally {
				if (--waitCount === 0) timer?.cancel();
			}
		},
	};
}
