import { string, struct } from "../../../lib/msgpack/index.ts";
import { queryMeta, queryOptions } from "./common.ts";

// The RPC messages about the enrollment of agents in a secure cluster. They exist only in disco. Arguments and results
// are JSON strings, because these calls are too rare to need a more efficient encoding.

export const enrollmentRequest = struct({ Datacenter: string, Method: string, Argument: string, Token: string });
export const enrollmentReply = struct({ Result: string });
export const followRequest = struct({ Datacenter: string, Report: string, ...queryOptions });
export const followReply = struct({ Answer: string, ...queryMeta });
