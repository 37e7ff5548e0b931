import type { Clock, Random } from "../../lib/env/index.ts";
import { DiscoError, errorMessage } from "../../lib/errors.ts";
import type { Logger } from "../../lib/log/index.ts";
import type { Peer } from "../raft/index.ts";
import type { EtcdClient, KeyValue } from "./client/index.ts";
import { randomLeaseId } from "./election.ts";
import { decodeHead, encodeRecord, type LogKeys, type Position, readLogId } from "./layout.ts";

/** Points to the steps that all errors about a missing log share. */
export const missingLogHelp = 'see "Data in etcd is lost" in docs/reference/cluster.md';

/**
 * Returns the end of the log, given the keys `format` and `head` from one transaction. Fails with `LOG_MISSING` if etcd
 * no longer has the log with this ID, so that a server never replaces its state with that of another log.
 */
export function requireHead(
	keys: LogKeys,
	logId: string,
	{ format, head }: { readonly format: KeyValue | undefined; readonly head: KeyValue | undefined },
): Position {
	const isReplaced = format !== undefined && readLogId(format) !== logId;
	if (format !== undefined && head !== undefined && !isReplaced) return decodeHead(head.value);

	const cause = isReplaced
		? `the key ${keys.format} in etcd now belongs to another log`
		: `the key ${head === undefined ? keys.head : keys.format} was deleted from etcd`;
	throw new DiscoError(
		"LOG_MISSING",
		`${cause}; keep this server running, because it may have the only copy of the state. Save that with disco snapshot save -stale, or restore a backup of etcd; ${missingLogHelp}`,
	);
}

/**
 * Returns a function that a running server calls repeatedly while its log is missing. The function writes the key
 * `survivor`, which keeps servers without a data directory from creating an empty log and serving it. The key has a
 * lease, so it disappears soon after the last server with the state has stopped. The function never throws.
 */
export function createSurvivorAnnouncer(options: {
	readonly self: Peer;
	readonly client: EtcdClient;
	readonly keys: LogKeys;
	readonly leaseMs: number;
	readonly clock: Clock;
	readonly random: Random;
	readonly logger: Logger;
}): () => Promise<void> {
	const { self, client, keys, leaseMs, clock, random, logger } = options;
	let dueAtMs = Number.NEGATIVE_INFINITY;

	return async () => {
		if (clock.monotonicMs() < dueAtMs) return;
		dueAtMs = clock.monotonicMs() + leaseMs / 4;

		try {
			const lease = randomLeaseId(random);
			await client.grantLease(lease, Math.ceil(leaseMs / 1000), { timeoutMs: leaseMs });
			await client.transact({
				compare: [{ key: keys.format, createRevision: 0 }],
				success: [{ type: "put", key: keys.survivor, value: encodeRecord(self), lease }],
			});
		} catch (error) {
			logger.debug("failed to record in etcd that this server has the state", { error: errorMessage(error) });
		}
	};
}
