import { readdirSync, statSync } from "node:fs";
import { join } from "node:path";
import { getHeapSpaceStatistics, getHeapStatistics, setFlagsFromString } from "node:v8";
import { runInNewContext } from "node:vm";
import { DiscoError } from "../../../lib/errors.ts";
import type { Logger } from "../../../lib/log/index.ts";
import type { Memory } from "../../../lib/start/heap.ts";
import { formatMebibytes } from "../../fsm/index.ts";
import type { StateStore } from "../../state/index.ts";

/**
 * Once live objects fill this fraction of the heap, V8 terminates the process if garbage collections free too little.
 */
const liveFractionMax = 0.8;
/** Once this fraction of the memory is in use, a garbage collection is forced to find out how much of it is live. */
const usedFractionMax = 0.86;
/** The memory used by Node itself and by the young generation. */
const nodeBytes = 80 * 1024 ** 2;

/**
 * Watches memory use as the state grows, and exits with a helpful message shortly before V8 or the kernel would kill
 * the process without one. The quota normally prevents this, unless the state was written by a server with more memory
 * or by an older version. Exiting is the only option, because a server must not skip log entries.
 */
export function guardMemory(store: StateStore, memory: Memory, logger: Logger): void {
	store.observe({
		grew() {
			if (describeShortage(memory, usedFractionMax) === undefined) return;

			collectGarbage();
			const advice = describeShortage(memory, liveFractionMax);
			if (advice === undefined) return;

			logger.error(`stopping, because ${advice}. The stored data is intact`, { code: "MEMORY_FULL" });
			process.exit(1);
		},
	});
}

/** Fails with `MEMORY_FULL` if the newest snapshot in the log directory is too large to even be read into memory. */
export function requireRoomForSnapshots(dir: string, memory: Memory): void {
	if (statSync(dir, { throwIfNoEntry: false })?.isDirectory() !== true) return;

	const newest = readdirSync(dir)
		.filter((name) => /^snapshot-\d+$/.test(name))
		.sort((a, b) => a.localeCompare(b, "en", { numeric: true }))
		.at(-1);
	const sizeBytes = newest === undefined ? 0 : statSync(join(dir, newest)).size;
	if (sizeBytes > 0 && sizeBytes + nodeBytes > memory.totalBytes)
		// A server needs about five times the size of its state (see `defaultQuotaBytes`), so suggest that much.
		throw new DiscoError("MEMORY_FULL", describeTotalShortage(memory, 5 * sizeBytes));
}

/** Describes which memory limit is too low and how to raise it. Returns undefined if there is enough room. */
function describeShortage(memory: Memory, fractionMax: number): string | undefined {
	const { heapBytes, totalBytes } = memory;
	const oldBytes = getHeapSpaceStatistics()
		.filter(({ space_name: name }) => !name.startsWith("new_"))
		.reduce((sum, { space_used_size: size }) => sum + size, 0);
	const { used_heap_size: allBytes, external_memory: externalBytes } = getHeapStatistics();

	// Young objects count too, because a single collection can promote all of them to the old generation.
	if (allBytes > heapBytes * fractionMax) {
		const suggestedMebibytes = Math.ceil((4 * heapBytes) / 1024 ** 2);
		return `the state does not fit in the heap (${formatMebibytes(heapBytes)}); raise the heap limit, for example with NODE_OPTIONS=--max-old-space-size=${suggestedMebibytes}`;
	}

	const usedBytes = oldBytes + externalBytes;
	return usedBytes > (totalBytes - nodeBytes) * fractionMax ? describeTotalShortage(memory, 4 * totalBytes) : undefined;
}

function describeTotalShortage({ totalBytes }: Memory, suggestedBytes: number): string {
	return `the state does not fit in ${formatMebibytes(totalBytes)} of memory; raise the memory limit of the container (docker run --memory), the service (MemoryMax=) or the machine, for example to ${formatMebibytes(suggestedBytes)}`;
}

function collectGarbage(): void {
	setFlagsFromString("--expose-gc");
	const collect = runInNewContext("gc") as () => void;
	collect();
	// The second collection waits until the buffers released by the first have been freed.
	collect();
}
