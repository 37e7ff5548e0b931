import { expect, test } from "vitest";
import { crc32 } from "../../lib/checksum/index.ts";
import { encodeBatch, encodeSegmentHeader } from "./segment-format.ts";
import { scanSegment } from "./segment-scan.ts";

function segment(...terms: number[]): Buffer {
	const entries = terms.map(
		(term, at) => ({ index: 5 + at, term, type: "command", command: Uint8Array.of(1) }) as const,
	);
	return Buffer.concat([encodeSegmentHeader({ firstIndex: 5, salt: 1 }), encodeBatch(entries, 1)]);
}

const scan = (bytes: Uint8Array, firstIndex = 5) => scanSegment(bytes, { path: "log", firstIndex, last: true });

test("a segment that contradicts itself or its name does not count as a shorter log", () => {
	expect(scan(segment(1, 2)).entries).toHaveLength(2);
	expect(() => scan(segment(1, 2).fill(0, 0, 4))).toThrow("header is damaged");
	expect(() => scan(segment(1, 2), 6)).toThrow("its name says 6");
	expect(() => scan(segment(2, 1))).toThrow("previous entry has term 2");
});

test("a header with a wrong checksum or a newer format is refused, and a torn one is an empty log", () => {
	expect(() => scan(segment(1).fill(9, 20, 21))).toThrow("header is damaged");
	expect(scan(segment(1).subarray(0, 10)).entries).toEqual([]);

	const newer = segment(1);
	newer.writeUInt32BE(200, 8);
	newer.writeUInt32BE(crc32(newer.subarray(0, 24)), 24);
	expect(() => scan(newer)).toThrow("200");
});

test("a damaged end counts as torn only in the last segment", () => {
	const torn = segment(1, 1).subarray(0, -1);
	expect(scan(torn).entries).toHaveLength(1);
	expect(() => scanSegment(torn, { path: "log", firstIndex: 5, last: false })).toThrow("entry 6 is damaged");
});
