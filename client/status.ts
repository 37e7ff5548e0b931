import type { Verdict } from "../lib/api/index.ts";
import { DiscoError } from "../lib/errors.ts";
import { read } from "./http/read.ts";
import { type CallOptions, type Requester, v1 } from "./http/request.ts";

export interface VerdictOptions extends CallOptions {
	/** Maximum number of problems for each code (default and maximum: 1,000). */
	readonly limit?: number;
	/** Whether to return the routes, too. */
	readonly routes?: boolean;
	/** Whether a difference between this machine's clock and the agent's is a problem. */
	readonly compareClock?: boolean;
}

/** `/v1/status`: the servers of the cluster, and the verdict about it. */
export interface StatusClient {
	/** Returns `address:port` of the leader, or an empty text if the cluster has none. */
	leader(options?: CallOptions): Promise<string>;
	/** Lists `address:port` of every server. */
	peers(options?: CallOptions): Promise<readonly string[]>;
	/** Lists the problems that the token may see. It also works without a leader. Consul and agents up to 0.3.0 answer 404. */
	verdict(options?: VerdictOptions): Promise<Verdict>;
}

export function createStatusClient(requester: Requester): StatusClient {
	return {
		leader: async (options) => (await read<string>(requester, v1("status", "leader"), options)).value,
		peers: async (options) => (await read<readonly string[]>(requester, v1("status", "peers"), options)).value,
		async verdict({ limit, routes, compareClock, ...options } = {}) {
			const query = { limit, routes, clock: compareClock === true ? Date.now() : undefined };
			const { value } = await read<Verdict | null>(requester, v1("disco", "verdict"), options, query);
			if (value === null || !Array.isArray(value.Problems))
				throw new DiscoError("ANSWER_INVALID", `the answer of ${requester.address} is not a verdict`);
			return value;
		},
	};
}
