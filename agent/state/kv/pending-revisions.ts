import type { DeletedTree } from "../deleted-tree.ts";
import type { KvRecord, KvRevision, WriteOrigin } from "../records.ts";

/**
 * When the queue exceeds either limit, the Raft log stops applying commands until the history has caught up somewhat.
 */
const changesMax = 16_384;
const sizeBytesMax = 16 * 1024 * 1024;

/** A revision that is not in the history yet, and the record that its write replaced. */
export interface PendingRevision {
	readonly revision: KvRevision;
	readonly before: KvRecord | undefined;
}

/**
 * Queues changes that have not been added to the KV history yet. A large recursive delete has too many keys to add in
 * one step, so it waits here. The changes that follow it queue up behind it, because the history must add them in
 * order.
 */
export class PendingRevisions {
	#queue: (DeletedTree | PendingRevision)[] = [];
	#sizeBytes = 0;

	get isEmpty(): boolean {
		return this.#queue.length === 0;
	}

	/** Whether the queue has exceeded its limits, so that later writes should wait. */
	get isLong(): boolean {
		return this.#queue.length > changesMax || this.#sizeBytes > sizeBytesMax;
	}

	/**
	 * Whether the queue has reached twice its limits, so that the next write must drain it immediately. This happens only
	 * if writes did not wait when `isLong` became true.
	 */
	get isFull(): boolean {
		return this.#queue.length > 2 * changesMax || this.#sizeBytes > 2 * sizeBytesMax;
	}

	add(pending: PendingRevision): void {
		this.#queue.push(pending);
		this.#sizeBytes += payloadBytes(pending);
	}

	addTree(tree: DeletedTree): void {
		this.#queue.push(tree);
	}

	/** Undoes the last `add` when a transaction fails. */
	removeLast(): void {
		const last = this.#queue.pop();
		if (last !== undefined && "revision" in last) this.#sizeBytes -= payloadBytes(last);
	}

	/** Removes up to `countMax` revisions from the front of the queue, and passes each to `visit`. */
	take(countMax: number, visit: (pending: PendingRevision) => void): void {
		let remaining = countMax;
		let finishedCount = 0;

		for (const part of this.#queue) {
			if (remaining <= 0) break;
			if ("revision" in part) {
				this.#sizeBytes -= payloadBytes(part);
				visit(part);
				remaining--;
			} else {
				const records = part.take(remaining);
				for (const before of records) visit({ revision: deletionRevision(before.key, part), before });
				remaining -= records.length;
				if (!part.isDrained) break;
			}
			finishedCount++;
		}

		this.#queue.splice(0, finishedCount);
	}

	/** Returns the queued revisions of a key, oldest first. */
	listRevisions(key: string): readonly PendingRevision[] {
		const found: PendingRevision[] = [];
		for (const part of this.#queue) {
			if ("revision" in part) {
				if (part.revision.key === key) found.push(part);
				continue;
			}
			const before = part.getRemaining(key);
			if (before !== undefined) found.push({ revision: deletionRevision(key, part), before });
		}
		return found;
	}
}

/** Returns the revision that records the deletion of a key. */
export function deletionRevision(
	key: string,
	{ index, origin }: { readonly index: number; readonly origin: WriteOrigin },
): KvRevision {
	return { key, index, flags: 0n, ...origin };
}

function payloadBytes({ revision, before }: PendingRevision): number {
	return (revision.value?.length ?? 0) + (before?.value.length ?? 0);
}
