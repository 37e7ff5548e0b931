import { createHook } from "node:async_hooks";
import { gunzipSync } from "node:zlib";
import { expect, it } from "vitest";
import { gzipPieces } from "./gzip-pieces.ts";

const listOf = (count: number) =>
	Array.from({ length: count }, (_, at) => Buffer.from(at % 2 === 0 ? `{"Node": "${at}"}`.padEnd(500) : ","));

it.each([0, 1, 2, 10_001])("compresses a text of %i pieces", async (count) => {
	const pieces = listOf(count);
	const text = gunzipSync(Buffer.concat(await gzipPieces(pieces, {})));
	expect(text.equals(Buffer.concat(pieces))).toBe(true);
});

it("needs few steps in the thread pool for many small pieces", async () => {
	const streams = new Set<number>();
	let steps = 0;
	const hook = createHook({
		init(id, type) {
			if (type === "ZLIB") streams.add(id);
		},
		before(id) {
			if (streams.has(id)) steps++;
		},
	}).enable();
	await gzipPieces(listOf(10_000), {}).finally(() => hook.disable());
	expect(steps).toBeGreaterThan(0);
	expect(steps).toBeLessThan(10);
});
