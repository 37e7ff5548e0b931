import { expect, test } from "vitest";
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
