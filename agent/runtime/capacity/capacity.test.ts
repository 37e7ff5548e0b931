import { expect, it } from "vitest";
import { largerHeap, mayRunServer } from "../../../lib/start/heap.ts";
import { defaultQuotaBytes } from "./budget.ts";
import { isDiskLow, smallestQuota } from "./watch-capacity.ts";

const mebibyte = 1024 ** 2;

it.each([
	[128, 256, undefined, 4],
	[256, 256, undefined, 22],
	[1024, 512, undefined, 162],
	[4096, 2048, undefined, 674],
	[8192, 2048, 4096, 674],
	[8192, 4096, undefined, 1357],
])("%i MiB of memory with a heap of %i MiB: a new heap of %s, or a quota of %i", (total, heap, larger, quota) => {
	const memory = { totalBytes: total * mebibyte, heapBytes: heap * mebibyte };
	expect([largerHeap(memory), defaultQuotaBytes(memory) / mebibyte]).toEqual([larger, quota]);
});

it("sizes the heap only for commands that may run a server", () => {
	const lines = ["agent -server", "cluster join TOKEN", "agent -dev", "cluster status", "kv get agent", ""];
	expect(lines.filter((line) => mayRunServer(line.split(" ")))).toEqual(lines.slice(0, 2));
});

it("uses the smallest quota of the living servers", () => {
	const member = (status: "alive" | "failed", tags: Record<string, string>) => ({
		status,
		tags: { role: "consul", ...tags },
	});
	const members = [
		member("alive", { disco_quota: "500" }),
		member("alive", {}),
		member("failed", { disco_quota: "100" }),
		member("alive", { role: "node", disco_quota: "1" }),
	];
	expect([smallestQuota(members, 900), smallestQuota(members, 300)]).toEqual([500, 300]);
});

it.each([
	[300, 20_000, true],
	[2_000, 20_000, true],
	[3_000, 500_000, false],
	[900, 1_000, false],
	[Number.NaN, Number.NaN, false],
])("%d MiB of %d MiB is little disk space: %s", (free, size, isLow) => {
	expect(isDiskLow({ freeBytes: free * mebibyte, sizeBytes: size * mebibyte })).toBe(isLow);
});

it.each([
	[2_100, false, false],
	[2_100, true, true],
	[2_400, true, false],
])("%d MiB after a warning (%s) is little disk space: %s", (free, wasLow, isLow) => {
	expect(isDiskLow({ freeBytes: free * mebibyte, sizeBytes: 20_000 * mebibyte }, wasLow)).toBe(isLow);
});
