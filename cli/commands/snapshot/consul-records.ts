import { Reader, readValue, type Value } from "../../../lib/msgpack/index.ts";
import { consulRecordNames, consulSkippableBit } from "../../../protocol/consul-records.ts";

/**
 * Reads the records of a snapshot's state that was written by Consul. The state consists of a header, followed by a
 * type byte and a msgpack value for each record.
 */
export function* consulRecords(
	state: Uint8Array,
): Generator<{ readonly name: string; readonly sizeBytes: number; readonly value: Value }> {
	const header = new Reader(state);
	readValue(header);

	for (let offset = header.offset; offset < state.length; ) {
		// The type byte also carries a flag that tells older versions of Consul to skip the record.
		const type = (state[offset] ?? 0) & ~consulSkippableBit;
		const reader = new Reader(state, offset + 1);
		const value = readValue(reader);
		yield { name: consulRecordNames[type] ?? `Type ${type}`, sizeBytes: reader.offset - offset, value };
		offset = reader.offset;
	}
}
