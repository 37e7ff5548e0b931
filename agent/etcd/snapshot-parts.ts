import { DiscoError } from "../../lib/errors.ts";
import type { EtcdClient } from "./client/index.ts";
import { type LogKeys, prefixRangeEnd } from "./layout.ts";

/** Maximum size of a part. etcd rejects requests larger than 1.5 MiB. */
const partBytesMax = 1024 * 1024;
/** Timeout for reading or writing parts. A slow disk may need several seconds for a large value. */
export const partTimeoutMs = 15_000;
/** Number of parts to read per call. */
const partsPerCall = 4;

/** Repacks pieces of any size into parts of `partBytesMax` bytes. The last part may be shorter. */
export function* packIntoParts(pieces: Iterable<Uint8Array>): Generator<Uint8Array, void, undefined> {
	let part = new Uint8Array(partBytesMax);
	let length = 0;

	for (const piece of pieces)
		for (let at = 0; at < piece.length; ) {
			const chunk = piece.subarray(at, at + partBytesMax - length);
			part.set(chunk, length);
			length += chunk.length;
			at += chunk.length;
			if (length < partBytesMax) continue;

			yield part;
			part = new Uint8Array(partBytesMax);
			length = 0;
		}

	if (length > 0) yield part.subarray(0, length);
}

/** Returns the error for parts that are gone because the leader replaced them with a newer snapshot. */
function partsMissing(name: string): DiscoError {
	return new DiscoError("SNAPSHOT_REPLACED", `the snapshot ${name} was deleted while it was being read`, {
		retryable: true,
	});
}

/**
 * Reads a snapshot's parts. With `revision`, reads them as they were at that revision, so that they can still be read
 * if they are deleted meanwhile, unless etcd compacts its history. Fails with `SNAPSHOT_REPLACED` or one of the etcd
 * client's errors.
 */
export async function* readParts(
	{ client, keys }: { readonly client: EtcdClient; readonly keys: LogKeys },
	{ name, partCount }: { readonly name: string; readonly partCount: number },
	revision = 0,
): AsyncGenerator<Uint8Array, void, undefined> {
	const rangeEnd = prefixRangeEnd(keys.parts(name));
	for (let partNumber = 0; partNumber < partCount; ) {
		const key = keys.part(name, partNumber);
		const {
			read: [parts = []],
		} = await client.transact(
			{ success: [{ type: "get", key, rangeEnd, limit: partsPerCall, revision }] },
			{ timeoutMs: partTimeoutMs },
		);

		if (parts.length === 0) throw partsMissing(name);
		for (const part of parts) {
			if (part.key !== keys.part(name, partNumber)) throw partsMissing(name);
			yield part.value;
			partNumber++;
		}
	}
}
