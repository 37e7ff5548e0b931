import type { Memory } from "../../../lib/start/heap.ts";

const mebibyte = 1024 ** 2;
/** The heap and the total memory that a server needs when its state is empty. */
const baseHeapBytes = 24 * mebibyte;
const baseTotalBytes = 144 * mebibyte;
const quotaBytesMin = 4 * mebibyte;

/**
 * Returns the default quota for the state: a third of the available heap or a fifth of the available memory, whichever
 * is less. This leaves room for installing a snapshot, during which the heap holds both the old and the new state, and
 * the process also holds the snapshot's bytes and garbage.
 */
export function defaultQuotaBytes({ heapBytes, totalBytes }: Memory): number {
	const bytes = Math.min((heapBytes - baseHeapBytes) / 3, (totalBytes - baseTotalBytes) / 5);
	return Math.max(quotaBytesMin, Math.floor(bytes / mebibyte) * mebibyte);
}

/**
 * Returns the size limit for the Raft log's entries, which are held in memory. It applies twice: to the entries that
 * accumulate before a snapshot is taken, and to those that are retained after it.
 */
export function logBudgetBytes({ totalBytes }: Memory): number {
	return Math.min(64 * mebibyte, Math.floor(totalBytes / 64));
}
