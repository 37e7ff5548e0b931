import type { AppendFile, Disk, Random } from "../../lib/env/index.ts";
import { assert } from "../../lib/errors.ts";
import { segmentPath } from "./log-directory.ts";
import { encodeBatch, encodeSegmentHeader, type LogEntry } from "./segment-format.ts";

/**
 * The size at which a new segment is started. Each segment is read into memory as a whole at startup, so this limits
 * the memory needed.
 */
const segmentSizeBytesMax = 32 * 1024 * 1024;

interface OpenSegment {
	readonly file: AppendFile;
	readonly salt: number;
	/** The offset at which the synced batches end. */
	validSizeBytes: number;
	/** Whether the last append failed, possibly after writing part of its batch. */
	isUnfinished: boolean;
}

/**
 * Appends batches of entries to the log, which is split into files called segments. A batch is durable when `append`
 * resolves. If `append` fails because the disk is full, it can be retried with the same entries. After any other
 * failure, the writer must not be used.
 */
export class SegmentWriter {
	readonly #disk: Disk;
	readonly #dir: string;
	readonly #random: Random;
	readonly #onSegmentCreated: ((firstIndex: number) => Promise<void>) | undefined;
	/** First indexes of the segments, ascending. The last segment is the one that is written to. */
	#segments: number[];
	#openSegment: OpenSegment | undefined;
	#newSegmentDue = false;

	constructor(options: {
		readonly disk: Disk;
		readonly dir: string;
		readonly random: Random;
		readonly segments: readonly number[];
		/** Called after a new segment is created, before its first entries are written. */
		readonly onSegmentCreated?: (firstIndex: number) => Promise<void>;
	}) {
		this.#onSegmentCreated = options.onSegmentCreated;
		this.#disk = options.disk;
		this.#dir = options.dir;
		this.#random = options.random;
		this.#segments = [...options.segments];
	}

	/**
	 * Reopens the last segment for appending, and truncates anything after its complete entries, which end at
	 * `validSizeBytes`.
	 */
	async reopenLast(validSizeBytes: number, salt: number): Promise<void> {
		const last = this.#segments.at(-1);
		assert(last !== undefined, "there is a segment to reopen");
		const file = await this.#disk.openAppend(segmentPath(this.#dir, last));
		this.#openSegment = { file, salt, validSizeBytes, isUnfinished: false };
		if (file.sizeBytes > validSizeBytes) await file.truncate(validSizeBytes);
	}

	async append(entries: readonly LogEntry[]): Promise<void> {
		const first = entries[0];
		assert(first !== undefined, "a batch is not empty");

		await this.#removeUnfinished();
		if (this.#newSegmentDue || (this.#openSegment?.file.sizeBytes ?? 0) >= segmentSizeBytesMax)
			await this.closeSegment();
		this.#openSegment ??= await this.#createSegment(first.index);

		const segment = this.#openSegment;
		const { file, salt } = segment;
		segment.isUnfinished = true;
		await file.appendSynced([encodeBatch(entries, salt)]);
		segment.isUnfinished = false;
		segment.validSizeBytes = file.sizeBytes;
	}

	/**
	 * Truncates whatever a failed append wrote. The next batch may go to a new segment, and at startup, an incomplete
	 * write in any segment but the last counts as corruption.
	 */
	async #removeUnfinished(): Promise<void> {
		const segment = this.#openSegment;
		if (segment?.isUnfinished !== true) return;
		await segment.file.truncate(segment.validSizeBytes);
		segment.isUnfinished = false;
	}

	/** First indexes of the segments, ascending. */
	get segments(): readonly number[] {
		return this.#segments;
	}

	/** Syncs the segment that was reopened. */
	async sync(): Promise<void> {
		await this.#openSegment?.file.sync();
	}

	/**
	 * Makes the next batch begin a new segment, so that the current one can be removed when a snapshot covers its
	 * entries.
	 */
	finishSegment(): void {
		this.#newSegmentDue = true;
	}

	async closeSegment(): Promise<void> {
		this.#newSegmentDue = false;
		const segment = this.#openSegment;
		this.#openSegment = undefined;
		await segment?.file.close();
	}

	/** Removes the last segment, whose entries are no longer valid. */
	async dropLast(): Promise<void> {
		await this.closeSegment();
		const last = this.#segments.at(-1);
		assert(last !== undefined, "there is a segment to drop");
		await this.#disk.remove(segmentPath(this.#dir, last));
		this.#segments = this.#segments.slice(0, -1);
	}

	/**
	 * Removes the segments whose entries are all at or below `index`. Starts with the oldest, so that a crash cannot
	 * leave a gap.
	 */
	async removeThrough(index: number): Promise<void> {
		for (;;) {
			const [first, next] = this.#segments;
			// A segment ends just before the next one begins. The last segment is never removed.
			if (first === undefined || next === undefined || next > index + 1) return;
			await this.#disk.remove(segmentPath(this.#dir, first));
			this.#segments = this.#segments.slice(1);
		}
	}

	async #createSegment(firstIndex: number): Promise<OpenSegment> {
		const file = await this.#disk.openAppend(segmentPath(this.#dir, firstIndex));
		const salt = Math.floor(this.#random.next() * 2 ** 32);

		try {
			// A crash or a full disk may have left a segment without entries.
			if (file.sizeBytes > 0) await file.truncate(0);
			await file.append([encodeSegmentHeader({ firstIndex, salt })]);
			await file.sync();
			await this.#onSegmentCreated?.(firstIndex);
		} catch (error) {
			await file.close();
			throw error;
		}

		// The segment is already listed if an empty one was reused.
		if (this.#segments.at(-1) !== firstIndex) this.#segments.push(firstIndex);
		return { file, salt, validSizeBytes: file.sizeBytes, isUnfinished: false };
	}
}
