import { readdirSync, statSync } from "node:fs";
import { join } from "node:path";
import { getHeapSpaceStatistics, getHeapStatistics, setFlagsFromString } from "node:v8";
import { runInNewContext } from "node:vm";
import { DiscoError } from "../../../lib/errors.ts";
import type { Logger } from "../../../lib/log/index.ts";
import type { Memory } from "../../../lib/start/heap.ts";
import { mebibytes } from "../../fsm/index.ts";
import type { StateStore } from "../../state/index.ts";

/** Above this share of the heap, V8 ends a process whose collections free little. */
const liveShareMax = 0.8;
/** Above this share, garbage is collected to find out how much of the heap is alive. */
const usedShareMax = 0.86;
/** The memory of Node itself, and of the young generation. */
const nodeBytes = 80 * 1024 ** 2;

/**
 * Ends the process with advice shortly before V8 or the kernel would end it without any. The quota prevents this, except for a state that was
 * written with more memory or by an older version. A server must not skip entries, so it cannot continue.
 */
export function guardMemory(store: StateStore, memory: Memory, logger: Logger): void {
	store.observe({
		grew() {
			if (shortage(memory, usedShareMax) === undefined) return;
			collectGarbage();
			const advice = shortage(memory, liveShareMax);
			if (advice === undefined) return;
			logger.error(`stopping, because ${advice}. The stored data is intact`, { code: "MEMORY_FULL" });
			process.exit(1);
		},
	});
}

/** Fails with `MEMORY_FULL` if a snapshot in the log's folder cannot even be read into the memory. */
export function requireRoomForSnapshots(dir: string, memory: Memory): void {
	if (statSync(dir, { throwIfNoEntry: false })?.isDirectory() !== true) return;
	const newest = readdirSync(dir)
		.filter((name) => /^snapshot-\d+$/.test(name))
		.sort((a, b) => a.localeCompare(b, "en", { numeric: true }))
		.at(-1);
	const sizeBytes = newest === undefined ? 0 : statSync(join(dir, newest)).size;
	if (sizeBytes > 0 && sizeBytes + nodeBytes > memory.totalBytes)
		throw new DiscoError("MEMORY_FULL", totalAdvice(memory, 5 * sizeBytes));
}

/** Returns what is too small and how to raise it, or undefined if there is room. */
function shortage(memory: Memory, shareMax: number): string | undefined {
	const { heapBytes, totalBytes } = memory;
	const oldBytes = getHeapSpaceStatistics()
		.filter(({ space_name: name }) => !name.startsWith("new_"))
		.reduce((sum, { space_used_size: size }) => sum + size, 0);
	const { used_heap_size: allBytes, external_memory: externalBytes } = getHeapStatistics();
	// The young objects count, because one collection can move all of them to the old generation.
	if (allBytes > heapBytes * shareMax) {
		const larger = Math.ceil((4 * heapBytes) / 1024 ** 2);
		return `the state does not fit into the heap of ${mebibytes(heapBytes)}; raise it, for example with NODE_OPTIONS=--max-old-space-size=${larger}`;
	}
	const usedBytes = oldBytes + externalBytes;
	return usedBytes > (totalBytes - nodeBytes) * shareMax ? totalAdvice(memory, 4 * totalBytes) : undefined;
}

function totalAdvice({ totalBytes }: Memory, largerBytes: number): string {
	return `the state does not fit into the memory of ${mebibytes(totalBytes)}; raise the limit of the container (docker run --memory), of the service (MemoryMax=) or of the machine, for example to ${mebibytes(largerBytes)}`;
}

function collectGarbage(): void {
	setFlagsFromString("--expose-gc");
	const collect = runInNewContext("gc") as () => void;
	collect();
	// The second collection waits until the buffers of the first one are freed.
	collect();
}
