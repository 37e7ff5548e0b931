import { DiscoError } from "../lib/errors.ts";
import type { ClusterStatus } from "../protocol/api/index.ts";
import { read } from "./http/read.ts";
import { type CallOptions, type Requester, v1 } from "./http/request.ts";

/** Options for `StatusClient.verdict`, which returns the cluster's status report. */
export interface VerdictOptions extends CallOptions {
	/** Maximum number of problems to return for each problem code (default and maximum: 1,000). */
	readonly limit?: number;
	/** Whether to return the routes, too. */
	readonly routes?: boolean;
	/** Whether to report clock skew between this machine and the agent as a problem. */
	readonly compareClock?: boolean;
}

/** `/v1/status`: the cluster's servers and its overall status. */
export interface StatusClient {
	/** Returns the leader's `address:port`, or an empty string if the cluster has no leader. */
	leader(options?: CallOptions): Promise<string>;
	/** Lists `address:port` of every server. */
	peers(options?: CallOptions): Promise<readonly string[]>;
	/**
	 * Returns the cluster's status report, with the problems that the token may see. Works even without a leader. Consul
	 * returns 404.
	 */
	verdict(options?: VerdictOptions): Promise<ClusterStatus>;
}

export function createStatusClient(requester: Requester): StatusClient {
	return {
		leader: async (options) => (await read<string>(requester, v1("status", "leader"), options)).value,
		peers: async (options) => (await read<readonly string[]>(requester, v1("status", "peers"), options)).value,
		async verdict({ limit, routes, compareClock, ...options } = {}) {
			// The agent compares this timestamp with its own clock to detect skew.
			const query = { limit, routes, clock: compareClock === true ? Date.now() : undefined };
			const { value } = await read<ClusterStatus | null>(requester, v1("disco", "verdict"), options, query);
			if (value === null || !Array.isArray(value.Problems))
				throw new DiscoError("ANSWER_INVALID", `the response from ${requester.address} is not a status report`);
			return value;
		},
	};
}
