import { headerBytes } from "./message.ts";
import { recordType } from "./records.ts";

/** The largest offset that a compression pointer can hold in its 14 bits (RFC 1035 section 4.1.4). */
const pointerMax = 0x3fff;

/** Record types whose data is a single name that may be compressed (RFC 1035 section 3.3, RFC 3597 section 4). */
const nameTypes: ReadonlySet<number> = new Set([recordType.NS, recordType.CNAME, recordType.PTR]);
/**
 * Maximum size of a name (RFC 1035 section 2.3.4). Without this limit, the work for a long name would grow
 * quadratically.
 */
const nameBytesMax = 255;
/** Size of a record's type, class, TTL and content length. */
const fixedBytes = 10;

/**
 * Compresses the names in a recursor's reply, as Consul does before forwarding it. A reply that is already compressed
 * or cannot be parsed is returned unchanged. Record data is compressed only if it is a single name. Other data is
 * copied, which is safe because an uncompressed reply has no pointers to earlier names.
 */
export function compressNames(reply: Buffer): Buffer {
	// The header has the number of questions at offset 4, and the record counts of the three sections at 6, 8 and 10.
	const recordCount = reply.readUInt16BE(6) + reply.readUInt16BE(8) + reply.readUInt16BE(10);
	if (reply.readUInt16BE(4) !== 1 || recordCount === 0) return reply;
	const questionNameEnd = uncompressedNameEnd(reply, headerBytes);
	if (questionNameEnd === undefined) return reply;

	// Maps each name suffix that has been written to its offset in the output.
	const offsets = new Map<string, number>();
	const pieces: Buffer[] = [];
	let written = 0;
	const copy = (bytes: Buffer) => {
		pieces.push(bytes);
		written += bytes.length;
	};

	/** Writes a name and returns its compressed length. */
	const copyName = (name: Buffer) => {
		const compressedName = compressName(name, offsets);
		recordOffsets(name, written, offsets);
		copy(compressedName);
		return compressedName.length;
	};

	// The question's name is followed by 4 bytes for its type and class.
	let position = questionNameEnd + 4;
	copy(reply.subarray(0, position));
	recordOffsets(reply.subarray(headerBytes, questionNameEnd), headerBytes, offsets);

	for (let index = 0; index < recordCount; index++) {
		const nameEnd = uncompressedNameEnd(reply, position);
		if (nameEnd === undefined || nameEnd + fixedBytes > reply.length) return reply;
		const contentStart = nameEnd + fixedBytes;
		const end = contentStart + reply.readUInt16BE(contentStart - 2);
		if (end > reply.length) return reply;
		const isName = nameTypes.has(reply.readUInt16BE(nameEnd));
		if (isName && uncompressedNameEnd(reply, contentStart) !== end) return reply;

		copyName(reply.subarray(position, nameEnd));
		if (isName) {
			// Compressing the name changes the data's length, which is the last of the fixed fields.
			const fixed = Buffer.from(reply.subarray(nameEnd, contentStart));
			copy(fixed);
			fixed.writeUInt16BE(copyName(reply.subarray(contentStart, end)), fixedBytes - 2);
		} else {
			copy(reply.subarray(nameEnd, end));
		}
		position = end;
	}

	return position === reply.length ? Buffer.concat(pieces) : reply;
}

/**
 * Returns the end offset of an uncompressed name, or undefined if the name has a pointer, is too long or runs past the
 * end of the packet.
 */
function uncompressedNameEnd(packet: Buffer, start: number): number | undefined {
	let position = start;
	for (;;) {
		const length = packet[position];
		if (length === undefined || length > 63) return undefined;
		position += 1 + length;
		if (position - start > nameBytesMax) return undefined;
		if (length === 0) return position <= packet.length ? position : undefined;
	}
}

/** Returns the name with its longest known suffix replaced by a pointer. */
function compressName(name: Buffer, offsets: ReadonlyMap<string, number>): Buffer {
	for (let position = 0; name[position] !== 0; position += 1 + (name[position] ?? 0)) {
		const offset = offsets.get(name.toString("latin1", position));
		if (offset === undefined) continue;
		const pointer = Buffer.alloc(2);
		pointer.writeUInt16BE(0xc000 | offset, 0);
		return Buffer.concat([name.subarray(0, position), pointer]);
	}
	return name;
}

/**
 * Records the offset of each suffix of a name that is written at `start`. It stops at the first suffix that is already
 * known, because that part is written as a pointer and its own suffixes are known too.
 */
function recordOffsets(name: Buffer, start: number, offsets: Map<string, number>): void {
	for (let position = 0; name[position] !== 0; position += 1 + (name[position] ?? 0)) {
		const suffix = name.toString("latin1", position);
		if (offsets.has(suffix)) return;
		if (start + position <= pointerMax) offsets.set(suffix, start + position);
	}
}
