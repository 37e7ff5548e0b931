import { readFileSync } from "node:fs";
import { gunzipSync } from "node:zlib";
import { ByteWriter } from "../../../agent/fsm/bytes.ts";
import { decodeSnapshotRecords } from "../../../agent/fsm/index.ts";
import { recordTypes, writeRecord } from "../../../agent/fsm/snapshot-records.ts";
import { encodeConsulState } from "../../../agent/snapshot/consul/consul-state.ts";
import type { SnapshotRecord } from "../../../agent/state/index.ts";
import { decodeTar } from "../../../lib/formats/tar.ts";
import { catchExpected, inPasses, type Target, withCode } from "../target.ts";

const isRefusal = withCode("SNAPSHOT_INVALID", "DATA_NEWER");

/** Fuzzes uncompressed disco and Consul snapshots: the archive, and the state inside it. */
export const target: Target = {
	bytesMax: 256 * 1024,
	*samples() {
		const key = { key: "a", createIndex: 1, modifyIndex: 300, lockIndex: 0, flags: 5n, value: Buffer.from("b") };
		const revision = { key: "a", index: 2, timeMs: 3, author: "c", flags: 0n, note: "d" };
		yield state({ kind: "kv", value: key }, { kind: "kv-revision", value: revision });
		for (const name of ["keys", "catalog"]) {
			const tar = gunzipSync(readFileSync(`agent/snapshot/consul/testing/${name}.snap`));
			yield tar.subarray(0, 4096);
			yield Buffer.from(decodeTar(tar).get("state.bin") ?? "").subarray(0, 3000);
		}
	},
	run(input, nextPass) {
		catchExpected(() => decodeTar(input), isRefusal);
		nextPass();
		catchExpected(() => [...decodeSnapshotRecords(input)], isRefusal);
		nextPass();
		catchExpected(
			() => inPasses(encodeConsulState(input, new Map()), nextPass),
			withCode("SNAPSHOT_INVALID", "MSGPACK_INVALID", "MSGPACK_TRUNCATED"),
		);
	},
};

function state(...records: readonly SnapshotRecord[]): Uint8Array {
	const writer = new ByteWriter();
	writer.byte(2);
	for (const record of records) {
		const content = new ByteWriter();
		writeRecord(content, record);
		writer.byte(recordTypes[record.kind]);
		writer.bytes(content.take());
	}
	writer.byte(recordTypes.end);
	writer.number(0);
	return writer.take();
}
