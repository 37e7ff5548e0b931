import { read } from "./http/read.ts";
import { type CallOptions, type Requester, v1 } from "./http/request.ts";

/** `/v1/status`: the servers of the cluster. */
export interface StatusClient {
	/** Returns `address:port` of the leader, or an empty text if the cluster has none. */
	leader(options?: CallOptions): Promise<string>;
	/** Lists `address:port` of every server. */
	peers(options?: CallOptions): Promise<readonly string[]>;
}

export function createStatusClient(requester: Requester): StatusClient {
	return {
		leader: async (options) => (await read<string>(requester, v1("status", "leader"), options)).value,
		peers: async (options) => (await read<readonly string[]>(requester, v1("status", "peers"), options)).value,
	};
}
