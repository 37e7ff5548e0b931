import { afterAbout, type Clock, type Timer } from "../../../lib/env/index.ts";
import { DiscoError } from "../../../lib/errors.ts";
import type { Caller } from "./caller.ts";
import { timeoutMsOf } from "./choice.ts";
import { createReplyCache } from "./reply-cache.ts";
import type { Servers } from "./servers.ts";

/** How often the leader is looked up while blocking queries wait at one. */
const lookMs = 1_000;

/**
 * Returns a caller for a server's calls to the leader. It makes each call only once; `route.ts` repeats it, because this server may
 * lead by then.
 *
 * Blocking queries fail with `NO_LEADER` when another server takes over, because a leader that has lost its power does not end them.
 */
export function createLeaderCaller(parts: {
	readonly datacenter: string;
	readonly connections: Servers;
	readonly clock: Clock;
	/** Returns `host:port`, or an empty string if the leader is unknown. */
	readonly leaderAddress: () => string;
	/** Returns whether this server leads. */
	readonly leads: () => boolean;
}): Caller {
	const { connections, clock } = parts;
	let waitCount = 0;
	/** Runs while blocking queries wait. */
	let timer: Timer | undefined;

	function endWaitsAtPreviousLeaders(): void {
		const address = parts.leaderAddress();
		// A server that knows no leader may just have missed heartbeats.
		if (address !== "") connections.endWaitsExcept(address);
		timer = afterAbout(lookMs, clock, endWaitsAtPreviousLeaders);
	}

	function leader(): string {
		const address = parts.leaderAddress();
		if (address !== "" && !parts.leads()) return address;
		throw new DiscoError("NO_LEADER", "the cluster has no leader at the moment; try again", { retryable: true });
	}

	return {
		datacenter: parts.datacenter,
		cache: createReplyCache(),
		address: leader,
		async call(method, argument, { waitMs, signal }) {
			const options = { timeoutMs: timeoutMsOf(waitMs), signal, isWait: waitMs > 0 };
			const reply = connections.call(leader(), method, argument, options);
			if (!options.isWait) return reply;
			if (waitCount++ === 0) timer = afterAbout(lookMs, clock, endWaitsAtPreviousLeaders);
			try {
				return await reply;
			} finally {
				if (--waitCount === 0) timer?.cancel();
			}
		},
	};
}
