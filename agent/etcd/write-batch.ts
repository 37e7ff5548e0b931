import { type Clock, pause } from "../../lib/env/index.ts";
import { type DiscoError, errorCode, errorMessage } from "../../lib/errors.ts";
import { leadershipLost, logUnavailable, noLeader } from "../raft/index.ts";
import { type Batch, decodeBatch, encodeBatch } from "./batch.ts";
import type { EtcdClient, Transaction, TransactionResult } from "./client/index.ts";
import { decodeHead, encodeHead, type Keys, type Position } from "./layout.ts";

/** Timeouts of successive attempts. etcd may need seconds on a slow disk. */
const timeoutsMs = [1_000, 2_000, 4_000] as const;
const pauseMs = 50;

/** The error code after which an attempt may have been executed, or may still be. */
const uncertainOutcomeCode = "ETCD_UNREACHABLE";

/**
 * Writes a batch in one transaction, retrying until the outcome is certain. Returns undefined if the batch is in the
 * log. Otherwise returns the error for its callers; `NO_LEADER` and `LOG_UNAVAILABLE` mean that it is not in the log
 * and never will be.
 */
export async function writeBatch(
	{ client, keys, clock }: { readonly client: EtcdClient; readonly keys: Keys; readonly clock: Clock },
	batch: Batch,
	{
		after,
		leaderRevision,
		isClosed,
	}: { readonly after: Position; readonly leaderRevision: number; readonly isClosed: () => boolean },
): Promise<DiscoError | undefined> {
	const transaction = appendTransaction(keys, batch, after, leaderRevision);
	let isUncertain = false;

	for (let attempt = 0; !isClosed(); attempt++) {
		try {
			const timeoutMs = timeoutsMs[attempt] ?? timeoutsMs[2];
			const { succeeded, read } = await client.transact(transaction, { timeoutMs });
			if (succeeded) return undefined;
			return interpretFailedComparison(batch, { leaderRevision, read });
		} catch (error) {
			if (errorCode(error) === uncertainOutcomeCode) isUncertain = true;
			else if (!isUncertain) return rejectedWriteError(error);
			await pause(attempt === 0 ? 0 : pauseMs * Math.min(attempt, 10), clock);
		}
	}

	return leadershipLost();
}

function appendTransaction(keys: Keys, batch: Batch, after: Position, leaderRevision: number): Transaction {
	const key = keys.batch(batch.firstIndex);
	return {
		compare: [
			{ key: keys.leader, createRevision: leaderRevision },
			{ key: keys.head, value: encodeHead(after) },
		],
		success: [
			{ type: "put", key, value: encodeBatch(batch) },
			{ type: "put", key: keys.head, value: encodeHead({ index: batch.lastIndex, batch: batch.id }) },
		],
		failure: [
			{ type: "get", key: keys.leader },
			{ type: "get", key: keys.head },
			{ type: "get", key },
		],
	};
}

/** Decides what a failed comparison means. The batch may be in the log anyway, if an earlier attempt wrote it. */
function interpretFailedComparison(
	batch: Batch,
	{ leaderRevision, read }: { readonly leaderRevision: number } & Pick<TransactionResult, "read">,
): DiscoError | undefined {
	const [[leader] = [], [head] = [], [found] = []] = read;
	if (found !== undefined && decodeBatch(found.key, found.value).id === batch.id) return undefined;

	const index = head === undefined ? 0 : decodeHead(head.value).index;
	// The log was trimmed, or etcd was restored from a backup.
	if (found === undefined && index >= batch.firstIndex) return leadershipLost();
	// Once a term has ended, no transaction that is conditional on it can succeed, so delayed attempts fail as well.
	return leader?.createRevision === leaderRevision ? leadershipLost() : noLeader();
}

/** Returns the error for the callers of a write that etcd rejected. */
export function rejectedWriteError(error: unknown): DiscoError {
	const advice = adviceByCode[errorCode(error) ?? ""] ?? "";
	const cause = errorCode(error) === "ETCD_NO_SPACE" ? "etcd is out of space (alarm NOSPACE)" : errorMessage(error);
	return logUnavailable(`failed to write: ${cause}${advice}`, error);
}

const adviceByCode: Readonly<Record<string, string>> = {
	ETCD_NO_SPACE: '; compact and defragment it, then run "etcdctl alarm disarm"',
	ETCD_REFUSED: "; check the engine's user, password and certificate, and the user's role in etcd",
};
