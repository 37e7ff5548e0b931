import { bool, string, struct, u64 } from "../../../lib/msgpack/index.ts";
import { queryMeta, queryOptions } from "./common.ts";

/**
 * The RPC messages about the tools and other programs that use the agents. They exist only in disco. Reports, queries
 * and results are JSON strings, in the same format as in the HTTP API.
 */
export const reportToolsRequest = struct({ Datacenter: string, Node: string, Report: string, Token: string });
export const reportToolsResponse = struct({ Updatable: bool });
export const consumersRequest = struct({ Datacenter: string, Kind: string, Name: string, ...queryOptions });
export const consumersResponse = struct({ Consumers: string, ...queryMeta });
export const tracesRequest = struct({
	Datacenter: string,
	Service: string,
	SinceMs: u64,
	Limit: u64,
	...queryOptions,
});
export const tracesResponse = struct({ Traces: string, ...queryMeta });
export const toolsResponse = struct({ Tools: string, ...queryMeta });
export const requestLogRequest = struct({
	Datacenter: string,
	Address: string,
	Route: string,
	After: string,
	Follow: bool,
	Limit: u64,
	...queryOptions,
});
export const requestLogResponse = struct({ Log: string, ...queryMeta });
/**
 * A balancer's long poll: `Turn` carries the result of its previous query, and `Question` in the reply is the next
 * query, or empty.
 */
export const balancerTurnRequest = struct({ Datacenter: string, Node: string, Turn: string, ...queryOptions });
export const balancerTurnResponse = struct({ Question: string, ...queryMeta });
export const trafficRequest = struct({ Datacenter: string, Question: string, ...queryOptions });
export const trafficResponse = struct({ Traffic: string, ...queryMeta });
