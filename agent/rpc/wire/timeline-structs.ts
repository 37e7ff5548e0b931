import { string, struct } from "../../../lib/msgpack/index.ts";
import { queryMeta, queryOptions } from "./common.ts";

/**
 * Requests recent changes from the datacenter's timeline. `Question` is the query as JSON. This message exists only in
 * disco.
 */
export const timelineRequest = struct({ Datacenter: string, Question: string, ...queryOptions });
/** `Answer` is one page of changes as JSON. */
export const timelineReply = struct({ Answer: string, ...queryMeta });
