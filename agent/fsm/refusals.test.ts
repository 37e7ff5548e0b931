import { expect, test } from "vitest";
import { StateQuota } from "./quota.ts";
import { decodeSnapshotRecords, encodeSnapshot } from "./snapshot-encoding.ts";
import { decodeTxnOperations } from "./txn-encoding.ts";

test("a snapshot of an unknown format, or without its end, is not read as a smaller state", () => {
	const empty = Buffer.concat([...encodeSnapshot({ records: [] })]);
	expect([...decodeSnapshotRecords(empty)]).toEqual([]);
	expect(() => [...decodeSnapshotRecords(empty.subarray(0, 1))]).toThrow("truncated");
	expect(() => [...decodeSnapshotRecords(Buffer.concat([Buffer.of(200), empty.subarray(1)]))]).toThrow("200");
});

test("a snapshot that fits into the quota may be restored", async () => {
	const quota = new StateQuota({ bytesMax: () => 1_000_000, store: { sizeBytes: 0 } } as never);
	await expect(quota.admitSnapshot(encodeSnapshot({ records: [] }))).resolves.toBeUndefined();
});

test("a transaction with an operation of a newer version is not applied", () => {
	const reader = new Proxy({}, { get: () => () => 200 });
	expect(() => decodeTxnOperations(reader as never)).toThrow("operation of type 200");
});
