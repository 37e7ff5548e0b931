/**
 * A log entry that makes every server replace its state with a snapshot. The snapshot's parts are written to etcd
 * first.
 */
export interface RestoreEntry {
	/** The name under which the parts are stored. */
	readonly name: string;
	readonly partCount: number;
	/** Passed to `StateMachine.restore`. */
	readonly options?: Uint8Array | undefined;
}

/** Size of the length field. An entry consists of this field, a JSON description, and the options. */
const lengthBytes = 4;

export function encodeRestore({ options = new Uint8Array(), ...snapshot }: RestoreEntry): Uint8Array {
	const description = new TextEncoder().encode(JSON.stringify(snapshot));
	const encoded = new Uint8Array(lengthBytes + description.length + options.length);
	new DataView(encoded.buffer).setUint32(0, description.length);
	encoded.set(description, lengthBytes);
	encoded.set(options, lengthBytes + description.length);
	return encoded;
}

export function decodeRestore(encoded: Uint8Array): RestoreEntry {
	const end = lengthBytes + new DataView(encoded.buffer, encoded.byteOffset, encoded.byteLength).getUint32(0);
	const { name, partCount } = JSON.parse(new TextDecoder().decode(encoded.subarray(lengthBytes, end)));
	return { name, partCount, ...(end < encoded.length ? { options: encoded.slice(end) } : {}) };
}
