import { bool, string, struct, u64 } from "../../../lib/msgpack/index.ts";
import { queryMeta, queryOptions } from "./common.ts";

/** The reports and lists are JSON, as in the HTTP API. */
export const reportConsumersRequest = struct({ Datacenter: string, Node: string, Report: string, Token: string });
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
export const balancerTurnRequest = struct({ Datacenter: string, Node: string, Turn: string, ...queryOptions });
export const balancerTurnResponse = struct({ Question: string, ...queryMeta });
export const trafficRequest = struct({ Datacenter: string, Question: string, ...queryOptions });
export const trafficResponse = struct({ Traffic: string, ...queryMeta });
