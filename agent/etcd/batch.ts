import { assert } from "../../lib/errors.ts";

/**
 * A group of log entries that are written to etcd in one transaction, under one key. The key ends with the index of the
 * first entry.
 */
export interface Batch {
	/** Random, so that a leader recognises its own batch after a retry. */
	readonly id: string;
	/** ID of the batch before this one, so that readers notice missing and replaced batches. */
	readonly previous: string;
	readonly firstIndex: number;
	/**
	 * The index of the last entry. It cannot be derived from the number of entries, because a restored snapshot can skip
	 * indexes.
	 */
	readonly lastIndex: number;
	readonly entries: readonly BatchEntry[];
}

/** A command, or the description of a snapshot that replaces the state (`RestoreEntry`). */
export interface BatchEntry {
	readonly type: "command" | "restore";
	readonly data: Uint8Array;
}

const idBytes = 8;
/** A batch's header holds its ID, the previous batch's ID, and the last index (8 bytes). */
const headerBytes = 2 * idBytes + 8;
/** An entry's header holds its type (1 byte) and its length (4 bytes). */
const entryHeaderBytes = 5;

export const batchIdBytes = idBytes;

/** Encodes a batch as its header, followed by the header and the data of each entry. */
export function encodeBatch({ id, previous, lastIndex, entries }: Omit<Batch, "firstIndex">): Uint8Array {
	const size = entries.reduce((sum, { data }) => sum + entryHeaderBytes + data.length, headerBytes);
	const encoded = new Uint8Array(size);
	const view = new DataView(encoded.buffer);

	view.setBigUint64(0, BigInt(`0x${id}`));
	view.setBigUint64(idBytes, BigInt(`0x${previous}`));
	view.setBigUint64(2 * idBytes, BigInt(lastIndex));

	let at = headerBytes;
	for (const { type, data } of entries) {
		encoded[at] = type === "command" ? 0 : 1;
		view.setUint32(at + 1, data.length);
		encoded.set(data, at + entryHeaderBytes);
		at += entryHeaderBytes + data.length;
	}

	return encoded;
}

/** Decodes a batch. `key` must end with the index of the first entry. */
export function decodeBatch(key: string, encoded: Uint8Array): Batch {
	const view = new DataView(encoded.buffer, encoded.byteOffset, encoded.byteLength);
	const idAt = (at: number) =>
		view
			.getBigUint64(at)
			.toString(16)
			.padStart(2 * idBytes, "0");

	const entries: BatchEntry[] = [];
	for (let at = headerBytes; at < encoded.length; ) {
		const length = view.getUint32(at + 1);
		const data = encoded.subarray(at + entryHeaderBytes, at + entryHeaderBytes + length);
		assert(data.length === length, `the batch ${key} is complete`);
		entries.push({ type: encoded[at] === 0 ? "command" : "restore", data });
		at += entryHeaderBytes + length;
	}

	return {
		id: idAt(0),
		previous: idAt(idBytes),
		firstIndex: Number(key.slice(key.lastIndexOf("/") + 1)),
		lastIndex: Number(view.getBigUint64(2 * idBytes)),
		entries,
	};
}
