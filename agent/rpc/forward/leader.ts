import { DiscoError } from "../../../lib/errors.ts";
import { createAnswerCache } from "./answer-cache.ts";
import type { Caller } from "./caller.ts";
import { timeoutMsOf } from "./choice.ts";
import type { Servers } from "./servers.ts";

/**
 * Returns a caller for a server's calls to the leader. It makes each call only once; `route.ts` repeats it, because this server may
 * lead by then.
 */
export function createLeaderCaller(parts: {
	readonly datacenter: string;
	readonly connections: Servers;
	/** Returns `host:port`, or an empty string if the leader is unknown. */
	readonly leaderAddress: () => string;
	/** Returns whether this server leads. */
	readonly leads: () => boolean;
}): Caller {
	function leader(): string {
		const address = parts.leaderAddress();
		if (address !== "" && !parts.leads()) return address;
		throw new DiscoError("NO_LEADER", "the cluster has no leader at the moment; try again", { retryable: true });
	}

	return {
		datacenter: parts.datacenter,
		cache: createAnswerCache(),
		address: leader,
		async call(method, argument, { waitMs, signal }) {
			return parts.connections.call(leader(), method, argument, { timeoutMs: timeoutMsOf(waitMs), signal });
		},
	};
}
