import { string, struct } from "../../../lib/msgpack/index.ts";
import { queryMeta, queryOptions } from "./common.ts";

// Messages about the enrollment of agents in a secure cluster. They exist only in disco. Arguments and results are
// JSON, because these calls are rare.

export const enrollmentRequest = struct({ Datacenter: string, Method: string, Argument: string, Token: string });
export const enrollmentReply = struct({ Result: string });
export const followRequest = struct({ Datacenter: string, Report: string, ...queryOptions });
export const followReply = struct({ Answer: string, ...queryMeta });
