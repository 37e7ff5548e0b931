import type { Memory } from "../../../lib/start/heap.ts";

const mebibyte = 1024 ** 2;
/** The heap and the whole memory that a server needs without a state. */
const ownHeapBytes = 24 * mebibyte;
const ownTotalBytes = 144 * mebibyte;
const quotaBytesMin = 4 * mebibyte;

/**
 * Returns the default quota of the state. While a snapshot is installed, the heap has the old and the new state, and the memory also has the
 * snapshot's bytes and garbage.
 */
export function defaultQuotaBytes({ heapBytes, totalBytes }: Memory): number {
	const bytes = Math.min((heapBytes - ownHeapBytes) / 3, (totalBytes - ownTotalBytes) / 5);
	return Math.max(quotaBytesMin, Math.floor(bytes / mebibyte) * mebibyte);
}

/** Returns how many bytes of entries the log collects before a snapshot, and keeps after it. Both are in memory. */
export function logBytesOf({ totalBytes }: Memory): number {
	return Math.min(64 * mebibyte, Math.floor(totalBytes / 64));
}
