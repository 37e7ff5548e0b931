import type { Memory } from "../../../lib/start/heap.ts";

const mebibyte = 1024 ** 2;
/** The heap and the total memory that a server needs when its state is empty. */
const baseHeapBytes = 24 * mebibyte;
const baseTotalBytes = 144 * mebibyte;
const quotaBytesMin = 4 * mebibyte;

/**
 * Returns the default quota for the state. It leaves room for installing a snapshot: the heap then holds both the old
 * and the new state, and the process also holds the snapshot's bytes and garbage.
 */
export function defaultQuotaBytes({ heapBytes, totalBytes }: Memory): number {
	const bytes = Math.min((heapBytes - baseHeapBytes) / 3, (totalBytes - baseTotalBytes) / 5);
	return Math.max(quotaBytesMin, Math.floor(bytes / mebibyte) * mebibyte);
}

/**
 * Returns how many bytes of entries the log collects before a snapshot, and how many it keeps afterwards. Both are held
 * in memory.
 */
export function logBudgetBytes({ totalBytes }: Memory): number {
	return Math.min(64 * mebibyte, Math.floor(totalBytes / 64));
}
