import { type Clock, pause } from "../../lib/env/index.ts";
import { type DiscoError, type ErrorCode, errorCode, errorMessage } from "../../lib/errors.ts";
import { leadershipLost, logUnavailable, noLeader } from "../raft/index.ts";
import { type Batch, decodeBatch, encodeBatch } from "./batch.ts";
import type { EtcdClient, Transaction, TransactionResult } from "./client/index.ts";
import { decodeHead, encodeHead, type LogKeys, type Position } from "./layout.ts";

/**
 * The timeouts of successive attempts; the last one applies to all later attempts. etcd may need seconds on a slow
 * disk.
 */
const timeoutsMs = [1_000, 2_000, 4_000] as const;
/** The pause between attempts grows by this much each time, up to ten times this value. */
const pauseStepMs = 50;

/**
 * After an error with this code, the outcome of the attempt is unknown: etcd may have executed it, or may still do so.
 */
const uncertainOutcomeCode = "ETCD_UNREACHABLE";

/**
 * Writes a batch in one transaction, retrying until the outcome is certain. The write succeeds only if the log still
 * ends at `expectedHead` and the `leader` key still has `leaderRevision`.
 *
 * Returns undefined if the batch is in the log. Otherwise returns the error for the callers that proposed its entries;
 * `NO_LEADER` and `LOG_UNAVAILABLE` mean that it is not in the log and never will be.
 */
export async function writeBatch(
	{ client, keys, clock }: { readonly client: EtcdClient; readonly keys: LogKeys; readonly clock: Clock },
	batch: Batch,
	{
		expectedHead,
		leaderRevision,
		isClosed,
	}: { readonly expectedHead: Position; readonly leaderRevision: number; readonly isClosed: () => boolean },
): Promise<DiscoError | undefined> {
	const transaction = appendTransaction(keys, batch, expectedHead, leaderRevision);
	let isUncertain = false;

	for (let attempt = 0; !isClosed(); attempt++) {
		try {
			const timeoutMs = timeoutsMs[attempt] ?? timeoutsMs[2];
			const { succeeded, read } = await client.transact(transaction, { timeoutMs });
			if (succeeded) return undefined;
			return interpretFailedComparison(batch, { leaderRevision, read });
		} catch (error) {
			// A rejection is final only if no earlier attempt is uncertain, because such an attempt may still succeed.
			if (errorCode(error) === uncertainOutcomeCode) isUncertain = true;
			else if (!isUncertain) return rejectedWriteError(error);
			await pause(attempt === 0 ? 0 : pauseStepMs * Math.min(attempt, 10), clock);
		}
	}

	return leadershipLost();
}

function appendTransaction(keys: LogKeys, batch: Batch, expectedHead: Position, leaderRevision: number): Transaction {
	const key = keys.batch(batch.firstIndex);
	return {
		compare: [
			{ key: keys.leader, createRevision: leaderRevision },
			{ key: keys.head, value: encodeHead(expectedHead) },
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
	const [[leader] = [], [head] = [], [storedBatch] = []] = read;
	if (storedBatch !== undefined && decodeBatch(storedBatch.key, storedBatch.value).id === batch.id) return undefined;

	const index = head === undefined ? 0 : decodeHead(head.value).index;
	// The log has passed the batch's index, but has no batch there: the log was trimmed, or etcd was restored from a
	// backup. Either way, the batch may have been written, so report an unknown outcome.
	if (storedBatch === undefined && index >= batch.firstIndex) return leadershipLost();
	// If the term has ended, no delayed attempt can succeed either, because each is conditional on the term. The batch
	// was then definitely not written, which `noLeader` reports. Otherwise, the outcome is unknown.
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
} satisfies Partial<Record<ErrorCode, string>>;
