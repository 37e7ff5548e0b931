import { DiscoError } from "../../lib/errors.ts";
import {
	decodeEntry,
	decodeSegmentHeader,
	type LogEntry,
	type SegmentHead,
	segmentFormatVersion,
	segmentHeaderBytes,
} from "./segment-format.ts";
import { laterBatchFollows, mayBeUnfinished } from "./torn-end.ts";

export interface ScannedSegment {
	readonly entries: readonly LogEntry[];
	/**
	 * The offset at which the complete entries end. Anything after it is a torn end (a write that a crash interrupted),
	 * which the caller removes. 0 means that even the header is incomplete.
	 */
	readonly validSizeBytes: number;
	readonly salt: number;
}

interface Segment {
	readonly path: string;
	readonly firstIndex: number;
	/** Whether this is the log's last segment. */
	readonly last: boolean;
	/** Index of the last entry to read. */
	readonly throughIndex?: number;
}

/** Number of entries between two pauses. Reading them takes a few milliseconds. */
const entriesBetweenPauses = 2_048;

/**
 * Reads a segment that should begin with entry `firstIndex`. Only the last segment may have a torn end. Fails with
 * `LOG_CORRUPT` (the error names the file and the offset) or `LOG_FORMAT_UNKNOWN`.
 */
export function scanSegment(bytes: Uint8Array, segment: Segment): ScannedSegment {
	const steps = scan(bytes, segment);
	for (;;) {
		const step = steps.next();
		if (step.done === true) return step.value;
	}
}

/** Like `scanSegment`, but periodically yields to the event loop so that other tasks can run. */
export async function scanSegmentWithPauses(
	bytes: Uint8Array,
	segment: Segment,
	yieldToEventLoop: () => Promise<void>,
): Promise<ScannedSegment> {
	const steps = scan(bytes, segment);
	for (;;) {
		const step = steps.next();
		if (step.done === true) return step.value;
		await yieldToEventLoop();
	}
}

/** Reads a segment. Yields whenever the caller may pause. */
function* scan(bytes: Uint8Array, segment: Segment): Generator<undefined, ScannedSegment, undefined> {
	const { path, firstIndex, last, throughIndex = Number.POSITIVE_INFINITY } = segment;
	const header = decodeSegmentHeader(bytes);
	if (header === undefined) {
		// A crash while the last segment was being created can leave an incomplete header and nothing else.
		if (last && bytes.length <= segmentHeaderBytes) return { entries: [], validSizeBytes: 0, salt: 0 };
		throw logCorrupt(path, 0, "the header is damaged");
	}
	if (header.version !== segmentFormatVersion) throw unknownFormat(path, header.version, segmentFormatVersion);
	if (header.firstIndex !== firstIndex)
		throw logCorrupt(path, 12, `the file begins with entry ${header.firstIndex}, but its name says ${firstIndex}`);

	const { salt, entriesOffset } = skipRepeatedHeaders(bytes, firstIndex, header.salt);
	const entries: LogEntry[] = [];
	let offset = entriesOffset;

	let previousTerm = 0;
	for (;;) {
		const entry = decodeEntry(bytes, offset, salt);
		const expectedIndex = firstIndex + entries.length;
		if (expectedIndex > throughIndex) return { entries, validSizeBytes: offset, salt };

		if (entry === undefined || entry.index !== expectedIndex) {
			if (offset === bytes.length) return { entries, validSizeBytes: offset, salt };

			// The remaining bytes are accepted as a torn end only in the last segment, and only if no later write follows
			// them and they look like an unfinished write.
			const unreadable = { offset, index: expectedIndex, salt };
			if (!last || (yield* laterBatchFollows(bytes, unreadable)))
				throw logCorrupt(path, offset, `entry ${expectedIndex} is damaged, although later entries are intact`);
			if (!mayBeUnfinished(bytes, unreadable))
				throw logCorrupt(
					path,
					offset,
					`entry ${expectedIndex}, near the end of the log, is damaged. To start a single server that has no backup, discard this entry and all later entries with \`truncate -s ${offset} ${path}\``,
				);
			return { entries, validSizeBytes: offset, salt };
		}

		if (entry.term < previousTerm)
			throw logCorrupt(
				path,
				offset,
				`entry ${expectedIndex} has term ${entry.term}, but the previous entry has term ${previousTerm}`,
			);
		previousTerm = entry.term;
		entries.push(entry);
		offset = entry.endOffset;
		if (entries.length % entriesBetweenPauses === 0) yield;
	}
}

/**
 * Returns the offset of the first entry, and the salt of the last header before it. There can be several headers,
 * because version 0.1.0 appended another one to a segment that a crash had left without entries.
 */
function skipRepeatedHeaders(
	bytes: Uint8Array,
	firstIndex: number,
	firstSalt: number,
): { readonly salt: number; readonly entriesOffset: number } {
	let salt = firstSalt;
	let offset = segmentHeaderBytes;

	for (;;) {
		const header = decodeHeaderAt(bytes, offset);
		if (header === undefined || header.firstIndex !== firstIndex) return { salt, entriesOffset: offset };
		salt = header.salt;
		offset += segmentHeaderBytes;
	}
}

function decodeHeaderAt(bytes: Uint8Array, offset: number): SegmentHead | undefined {
	return decodeSegmentHeader(bytes.subarray(offset, offset + segmentHeaderBytes));
}

export function logCorrupt(path: string, offset: number, reason: string): DiscoError {
	return new DiscoError(
		"LOG_CORRUPT",
		`${path}, offset ${offset}: ${reason}. If this is the only server and you have a backup, restore the data directory from the backup. In a cluster: (1) move this server's data directory aside; (2) on another server, run disco operator raft remove-peer -id=ID with this server's ID; (3) restart this server`,
	);
}

export function unknownFormat(path: string, found: number | string, known: number | string): DiscoError {
	return new DiscoError(
		"LOG_FORMAT_UNKNOWN",
		`${path} has format version ${found}, but this version of disco supports ${known}; run the version that wrote it`,
	);
}
