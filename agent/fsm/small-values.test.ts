import { expect, it } from "vitest";
import { copyForStorage } from "./small-values.ts";

it("copies values that do not change with each other or with their source", () => {
	const source = new Uint8Array(300);
	const sizes = Array.from({ length: 300 }, (_, size) => size);
	const copies = sizes.map((size) => copyForStorage(source.fill(size & 0xff).subarray(0, size)));
	for (const size of sizes) {
		expect(copies[size]).toHaveLength(size);
		expect(copies[size]?.every((byte) => byte === (size & 0xff))).toBe(true);
	}
	// A small value retains little more memory than its own size.
	for (const { buffer, length } of copies) expect(buffer.byteLength).toBeLessThanOrEqual(Math.max(1024, length));
});
