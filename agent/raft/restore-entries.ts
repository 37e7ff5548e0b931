import { assert } from "../../lib/errors.ts";
import type { ForeignSnapshot } from "./replicated-log.ts";

/**
 * A snapshot that is being restored is split into log entries, so that every server replaces its state at the same
 * entry, and nothing changes if the leader fails halfway. The first byte of each entry gives its kind: a start marker,
 * a piece of the state, or an end marker. The end marker also holds the state's highest index (8 bytes) and any options
 * for the state machine.
 */
const entryKinds = { start: 0, piece: 1, end: 2 } as const;

/** Maximum number of bytes of state in one entry. */
const pieceBytesMax = 512 * 1024;
/** Size of the end marker without options. */
const endEntryBytes = 9;

/** A snapshot that has been reassembled from its entries. */
export interface AssembledSnapshot {
	readonly pieces: readonly Uint8Array[];
	readonly newestIndex: number;
	readonly options: Uint8Array | undefined;
}

/** Yields the data of the log entries that restore a snapshot. */
export function* encodeRestoreEntries({
	pieces,
	newestIndex,
	options = new Uint8Array(),
}: Pick<ForeignSnapshot, "newestIndex" | "options"> & {
	readonly pieces: Iterable<Uint8Array>;
}): Generator<Uint8Array> {
	yield Uint8Array.of(entryKinds.start);

	// Pack small pieces into one entry, because each entry must be confirmed by the disk and the other servers.
	const entry = new Uint8Array(1 + pieceBytesMax);
	entry[0] = entryKinds.piece;
	let usedBytes = 1;
	for (const piece of pieces)
		for (let at = 0; at < piece.length; ) {
			const part = piece.subarray(at, at + entry.length - usedBytes);
			entry.set(part, usedBytes);
			usedBytes += part.length;
			at += part.length;
			if (usedBytes < entry.length) continue;
			yield entry.slice();
			usedBytes = 1;
		}
	if (usedBytes > 1) yield entry.slice(0, usedBytes);

	const end = new Uint8Array(endEntryBytes + options.length);
	end[0] = entryKinds.end;
	new DataView(end.buffer).setBigUint64(1, BigInt(newestIndex));
	end.set(options, endEntryBytes);
	yield end;
}

/**
 * Reassembles a snapshot as its entries are applied. The start of another snapshot or of a new leader's term discards
 * the collected pieces.
 */
export class RestoreAssembler {
	#pieces: Uint8Array[] | undefined;

	/**
	 * True between the first and the last entry of a restore. The log must not be compacted then, because a snapshot of
	 * the current state would not include the collected pieces, and they would be lost.
	 */
	get active(): boolean {
		return this.#pieces !== undefined;
	}

	abandon(): void {
		this.#pieces = undefined;
	}

	/**
	 * Adds an entry. Returns undefined while more entries are expected. For the end marker, returns the complete
	 * snapshot, or "discarded" if `abandon` has dropped its pieces in the meantime.
	 */
	add(command: Uint8Array): AssembledSnapshot | "discarded" | undefined {
		const [kind] = command;
		if (kind === entryKinds.start) this.#pieces = [];
		else if (kind === entryKinds.piece) this.#pieces?.push(command.subarray(1));
		else {
			assert(kind === entryKinds.end, "a restore entry is a start marker, a piece or an end marker");
			const pieces = this.#pieces;
			this.#pieces = undefined;
			if (pieces === undefined) return "discarded";

			const newestIndex = new DataView(command.buffer, command.byteOffset).getBigUint64(1);
			const options = command.length > endEntryBytes ? command.slice(endEntryBytes) : undefined;
			return { pieces, newestIndex: Number(newestIndex), options };
		}
		return undefined;
	}
}
