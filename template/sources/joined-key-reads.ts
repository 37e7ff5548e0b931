import { type Client, cleanKey, isClientError } from "../../client/index.ts";
import type { Clock } from "../../lib/env/index.ts";
import type { KvPair } from "../../protocol/api/index.ts";
import { type JoinedReadResult, joinReads } from "./joined-reads.ts";

type Get = Client["kv"]["get"];
type Response = Awaited<ReturnType<Get>>;

/** Maximum number of operations in one transaction (Consul's limit). */
const keysMax = 64;

/**
 * Returns a replacement for `client.kv.get` for programs that start with many keys. Reads that start at the same time
 * are combined into transactions, so that a thousand keys need 16 requests. Keys that a transaction cannot read, such
 * as missing ones, are read individually.
 */
export function joinKeyReads(client: Client, clock: Clock): Get {
	return joinReads<NonNullable<Parameters<Get>[1]>, Response>(clock, {
		readsMax: keysMax,
		// Only non-blocking reads from the local datacenter can be joined, and only with reads of the same consistency
		// mode.
		groupKey: ({ index = 0, datacenter, consistency = "default" }) =>
			index > 0 || datacenter !== undefined ? undefined : consistency,
		readAlone: client.kv.get,
		async readTogether(keys, { consistency = "default" }) {
			try {
				return splitTransaction(keys, await client.txn.get(keys, { consistency }));
			} catch (error) {
				if (isClientError(error, "HTTP_STATUS") && !error.retryable) return undefined;
				throw error;
			}
		},
	});
}

/** Converts the response to a transaction into one result per key. */
function splitTransaction(
	keys: readonly string[],
	{ value, ...response }: Awaited<ReturnType<Client["txn"]["get"]>>,
): readonly JoinedReadResult<Response>[] {
	if (!value.committed) {
		// One missing key fails the whole transaction. Read the keys that failed individually, and retry the others
		// together.
		const failed = new Set((value.errors ?? []).map(({ OpIndex }) => OpIndex));
		const hasKnownFailures = keys.some((_, at) => failed.has(at));
		return keys.map((_, at) => (hasKnownFailures && !failed.has(at) ? "together" : "alone"));
	}

	// The agent omits entries that the token is not allowed to read. If any entry is missing, read all keys individually,
	// so that each gets its own response.
	const { pairs } = value;
	if (keys.some((key, at) => pairs[at]?.Key !== cleanKey(key))) return keys.map(() => "alone");
	return (pairs as readonly KvPair[]).map((pair) => ({
		response: { ...response, value: pair, index: pair.ModifyIndex },
	}));
}
