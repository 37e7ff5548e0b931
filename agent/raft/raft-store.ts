import { InOrder } from "../../lib/async/in-order.ts";
import type { Disk, Random } from "../../lib/env/index.ts";
import { assert, DiscoError, errorCode } from "../../lib/errors.ts";
import type { Configuration, Entry, HardState, Restored, SnapshotMeta } from "./core/index.ts";
import { readHardState, replaceLostHardState, type StoredHardState, writeHardState } from "./hard-state.ts";
import {
	findMissingFiles,
	type LogFiles,
	openLogDir,
	segmentPath,
	snapshotPath,
	writeRaftLayout,
} from "./log-directory.ts";
import type { LogEntry, StoredEntryType } from "./segment-format.ts";
import { logCorrupt, scanSegmentWithPauses } from "./segment-scan.ts";
import { SegmentWriter } from "./segment-writer.ts";
import { readSnapshot, writeSnapshot } from "./snapshot-file.ts";

/** Maps the core's entry types to the types in a segment file. */
const storedTypes = {
	command: "command",
	"no-op": "leader-began",
	barrier: "barrier",
	configuration: "configuration",
	restore: "restore",
} as const satisfies Readonly<Record<Entry["type"], StoredEntryType>>;
const entryTypes = new Map(Object.entries(storedTypes).map(([type, stored]) => [stored, type as Entry["type"]]));

/** The metadata that is stored with a snapshot's state. */
export interface SnapshotHead extends SnapshotMeta {
	/**
	 * The offset that is added to a log index to get the state machine's index. It is needed because a restored snapshot
	 * can contain higher indexes than the log has reached.
	 */
	readonly indexOffset: number;
}

export interface StoredSnapshot {
	readonly head: SnapshotHead;
	readonly pieces: readonly Uint8Array[];
}

export interface StoreOptions {
	readonly disk: Disk;
	readonly dir: string;
	readonly random: Random;
	/** Called periodically while a long log is read, so that reading it does not block the event loop. */
	readonly yieldToEventLoop?: () => Promise<void>;
	/** Called during startup with the number of entries read so far. */
	readonly onRead?: (count: number) => void;
	/** Called when a damaged file was replaced. The text names the file. */
	readonly onRepaired?: (text: string) => void;
}

/**
 * Stores Raft's log, vote and snapshot in one directory. The formats are described in `segment-format.ts` and
 * `snapshot-file.ts`. Callers must wait for each operation before starting the next. An operation that failed because
 * the disk is full can be retried. After any other failure, this server must not confirm anything until it is
 * restarted.
 */
export class RaftStore {
	readonly #options: StoreOptions;
	readonly #writer: SegmentWriter;
	/** The content of the `vote` file; undefined while it is missing or damaged. */
	#hardState: StoredHardState | undefined;
	#lastIndex: number;
	#snapshotIndex: number;
	/** Serializes work on segments, because a segment must not be truncated while it is being removed. */
	readonly #segmentWork = new InOrder();

	private constructor(options: StoreOptions, files: LogFiles, lastIndex: number, snapshotIndex: number) {
		this.#options = options;
		const onSegmentCreated = (firstIndex: number) => this.#recordNewestSegment(firstIndex);
		this.#writer = new SegmentWriter({ ...options, segments: files.segments, onSegmentCreated });
		this.#lastIndex = lastIndex;
		this.#snapshotIndex = snapshotIndex;
	}

	/**
	 * Opens the directory and reads its content. An incomplete write at the end of the last segment (a "torn end") is
	 * removed, because it was never confirmed to a client. A damaged snapshot is replaced by the entries that it covers,
	 * if they are still stored. For a damaged vote file, see `replaceLostHardState`. Any other damage fails with
	 * `LOG_CORRUPT`, because continuing could lose confirmed writes. Can also fail with `LOG_FORMAT_UNKNOWN`.
	 */
	static async open(options: StoreOptions): Promise<{
		readonly store: RaftStore;
		readonly restored: Restored;
		readonly snapshot: StoredSnapshot | undefined;
	}> {
		const { disk, dir } = options;
		const files = await openLogDir(disk, dir);
		const stored = await readHardState(disk, dir);
		requireNewestSegment(dir, files, stored);

		const { snapshot, damaged } = await readNewestSnapshot(options, files);
		const store = new RaftStore(options, files, 0, snapshot?.head.index ?? 0);
		store.#hardState = stored;
		const entries = await store.#recoverEntries(snapshot?.head, damaged);
		await store.#renameDamagedSnapshots(damaged);

		let hardState: StoredHardState | undefined = stored;
		if (hardState === undefined) {
			const isNew = files.segments.length + files.snapshots.length === 0;
			const servers = newestConfiguration(snapshot?.head, entries)?.servers ?? [];
			const lastTerm = entries.at(-1)?.term ?? snapshot?.head.term ?? 0;
			hardState = isNew ? { term: 0, votedFor: undefined } : replaceLostHardState(dir, { servers, lastTerm });
			if (!isNew)
				options.onRepaired?.(
					`${dir}/vote was missing or damaged; starting a new term, because this is the only server in its cluster`,
				);
			await store.saveHardState(hardState);
		}

		const { newestSegment: _, ...coreHardState } = hardState;
		return { store, restored: { hardState: coreHardState, snapshot: snapshot?.head, entries }, snapshot };
	}

	/**
	 * Renames damaged snapshots to `NAME.damaged`. Only called once it is certain that the log still has all of their
	 * entries.
	 */
	async #renameDamagedSnapshots(damaged: readonly DamagedSnapshot[]): Promise<void> {
		const { disk, dir, onRepaired } = this.#options;
		for (const { index } of damaged) {
			const path = snapshotPath(dir, index);
			await disk.rename(path, `${path}.damaged`);
			onRepaired?.(`${path} is damaged; the state was read from the log instead. The file is kept as ${path}.damaged`);
		}
	}

	async saveHardState(hardState: HardState): Promise<void> {
		await this.#writeHardState({ ...hardState, newestSegment: this.#writer.segments.at(-1) ?? 0 });
	}

	async #writeHardState(hardState: StoredHardState): Promise<void> {
		await writeHardState(this.#options.disk, this.#options.dir, hardState);
		this.#hardState = hardState;
	}

	/** Records the newest segment in the vote file, so that the next startup notices if that segment is missing. */
	async #recordNewestSegment(newestSegment: number): Promise<void> {
		if (this.#hardState === undefined || this.#hardState.newestSegment === newestSegment) return;
		await this.#writeHardState({ ...this.#hardState, newestSegment });
	}

	/**
	 * Appends entries, overwriting any stored entries from the first new index onward. Resolves when they are durable.
	 */
	append(entries: readonly Entry[]): Promise<void> {
		return this.#segmentWork.run(() => this.#append(entries));
	}

	async #append(entries: readonly Entry[]): Promise<void> {
		const [first] = entries;
		assert(first !== undefined, "at least one entry is appended");
		if (first.index <= this.#lastIndex) await this.#truncateFrom(first.index);
		assert(
			first.index === this.#lastIndex + 1 || this.#writer.segments.length === 0,
			"entries are stored without gaps",
		);

		await this.#writer.append(entries.map(toStoredEntry));
		this.#lastIndex = first.index + entries.length - 1;
	}

	/**
	 * Writes a snapshot of this server's own state, and then removes the entries through the index that `compactIndex`
	 * returns. That function is called once the snapshot is durable.
	 */
	async takeSnapshot(head: SnapshotHead, pieces: Iterable<Uint8Array>, compactIndex: () => number): Promise<void> {
		// The next entries go to a new segment, so that the current one can be removed when its entries are compacted.
		this.#writer.finishSegment();
		await this.#writeSnapshot(head, pieces);
		await this.#segmentWork.run(() => this.#writer.removeThrough(compactIndex()));
	}

	/**
	 * Replaces all stored entries with a snapshot, to recover a cluster or to start one from an existing state. No other
	 * operation may run at the same time.
	 *
	 * The entries must not stay, because the snapshot has changes that no entry contains, such as the removal of the lost
	 * servers. A new server that received the entries instead of the snapshot would end up with a different state.
	 */
	async recoverSnapshot(head: SnapshotHead, pieces: Iterable<Uint8Array>): Promise<void> {
		await this.#writeSnapshot(head, pieces);
		await this.#segmentWork.run(() => this.#removeSegmentsFrom(0));
		this.#lastIndex = head.index;
	}

	/** Writes a snapshot that the leader sent, and removes all entries. */
	async installSnapshot(head: SnapshotHead, pieces: readonly Uint8Array[]): Promise<void> {
		await this.#writeSnapshot(head, pieces);
		await this.#segmentWork.run(() => this.#removeSegmentsFrom(0));
		this.#lastIndex = head.index;
	}

	/** Returns the names of the log's files that have been deleted from the directory. */
	async missingFiles(): Promise<readonly string[]> {
		let missing: readonly string[] = [];
		// Wait for segment removals that are in progress. Such a file is already gone from the directory, but stays in the
		// writer's list until the disk has confirmed the removal, so it would be reported as missing.
		await this.#segmentWork.run(async () => {
			const snapshots = this.#snapshotIndex === 0 ? [] : [this.#snapshotIndex];
			const expected = { segments: this.#writer.segments, snapshots };
			missing = await findMissingFiles(this.#options.disk, this.#options.dir, expected);
		});
		return missing;
	}

	/**
	 * Rewrites the whole directory: a snapshot of the current state, and the entries after it. No other operation may run
	 * at the same time.
	 */
	async rewrite(hardState: HardState, head: SnapshotHead, pieces: Iterable<Uint8Array>, entries: readonly Entry[]) {
		const { disk, dir } = this.#options;
		await disk.makeDir(dir);
		await writeRaftLayout(disk, dir);

		await this.#writeSnapshot(head, pieces);
		await this.#segmentWork.run(() => this.#removeSegmentsFrom(0));
		this.#lastIndex = head.index;

		await this.saveHardState(hardState);
		if (entries.length > 0) await this.#append(entries);
	}

	get lastIndex(): number {
		return this.#lastIndex;
	}

	/**
	 * Returns the stored snapshot, or undefined if the snapshot at `index` has been replaced. Fails with `LOG_CORRUPT`.
	 */
	async snapshot(index: number): Promise<StoredSnapshot | undefined> {
		return readStoredSnapshot(this.#options, index);
	}

	async close(): Promise<void> {
		await this.#writer.closeSegment();
	}

	async #writeSnapshot(head: SnapshotHead, pieces: Iterable<Uint8Array>): Promise<void> {
		const { disk, dir } = this.#options;
		await writeStoredSnapshot(disk, snapshotPath(dir, head.index), head, pieces);
		const previous = this.#snapshotIndex;
		this.#snapshotIndex = head.index;
		if (previous > 0 && previous !== head.index) await disk.remove(snapshotPath(dir, previous));
	}

	/** Removes the entries from `index` onward. The removal is durable before new entries are written. */
	async #truncateFrom(index: number): Promise<void> {
		await this.#removeSegmentsFrom(index);
		const last = this.#writer.segments.at(-1);
		if (last !== undefined) await this.#truncateSegment(last, index);
		this.#lastIndex = index - 1;
	}

	/** Truncates the last segment, which begins with entry `segmentFirstIndex`, just before entry `index`. */
	async #truncateSegment(segmentFirstIndex: number, index: number): Promise<void> {
		const { disk, dir } = this.#options;
		await this.#writer.closeSegment();
		const path = segmentPath(dir, segmentFirstIndex);
		const bytes = (await disk.read(path)) ?? new Uint8Array();

		const segment = { path, firstIndex: segmentFirstIndex, last: true, throughIndex: index - 1 };
		const scanned = await scanSegmentWithPauses(bytes, segment, this.#options.yieldToEventLoop ?? noPause);
		const nextIndex = segmentFirstIndex + scanned.entries.length;
		if (nextIndex !== index) throw logCorrupt(path, scanned.validSizeBytes, `entry ${nextIndex} cannot be read`);
		await this.#writer.reopenLast(scanned.validSizeBytes, scanned.salt);
	}

	/**
	 * Removes the segments that begin at `index` or later. Starts with the last one, so that a crash cannot leave a gap.
	 */
	async #removeSegmentsFrom(index: number): Promise<void> {
		if ((this.#writer.segments.at(-1) ?? -1) < index) return;
		// Update the vote file first. Otherwise, after a crash, it would refer to a removed segment, and startup would
		// fail.
		await this.#recordNewestSegment(this.#writer.segments.findLast((first) => first < index) ?? 0);
		while ((this.#writer.segments.at(-1) ?? -1) >= index) await this.#writer.dropLast();
	}

	/**
	 * Reads all segments at startup, removes a torn end, and returns the entries that are consistent with the snapshot.
	 */
	async #recoverEntries(snapshot: SnapshotHead | undefined, damaged: readonly DamagedSnapshot[]): Promise<Entry[]> {
		const { disk, dir, yieldToEventLoop = noPause, onRead } = this.#options;
		const entries: Entry[] = [];
		const snapshotIndex = snapshot?.index ?? 0;
		const { segments } = this.#writer;

		for (const [at, firstIndex] of segments.entries()) {
			const path = segmentPath(dir, firstIndex);
			const last = at === segments.length - 1;

			// The first segment may overlap the snapshot. Each later one must begin right after the previous one.
			const previousIndex = entries.at(-1)?.index ?? firstIndex - 1;
			const expected = at === 0 ? Math.min(firstIndex, snapshotIndex + 1) : previousIndex + 1;
			if (firstIndex !== expected) {
				// If a snapshot is damaged, it probably covered the gap, so report that damage instead of the gap.
				if (damaged[0] !== undefined) throw damaged[0].error;
				throw logCorrupt(path, 0, `entries ${expected} to ${firstIndex - 1} are missing before this file`);
			}

			const bytes = (await disk.read(path)) ?? new Uint8Array();
			const scanned = await scanSegmentWithPauses(bytes, { path, firstIndex, last }, yieldToEventLoop);
			for (const entry of scanned.entries) entries.push(fromStoredEntry(entry));
			onRead?.(entries.length);

			if (!last) continue;
			if (scanned.validSizeBytes === 0) await this.#removeSegmentsFrom(firstIndex);
			else {
				await this.#writer.reopenLast(scanned.validSizeBytes, scanned.salt);
				// After a process crash, entries may be readable but not synced. Sync them before they count as stored.
				await this.#writer.sync();
				// If the snapshot reaches into this segment, write later entries to a new one. `requireNewestSegment` tolerates
				// the loss of a segment that a snapshot reaches into, so it would not notice if they went missing from this
				// one.
				if (snapshotIndex >= firstIndex) this.#writer.finishSegment();
			}
		}

		// A damaged snapshot can be ignored only if the log has all the entries that it covered.
		const irreplaceable = damaged.find(({ index }) => (entries.at(-1)?.index ?? 0) < index);
		if (irreplaceable !== undefined) throw irreplaceable.error;

		if (!matchesSnapshot(entries, snapshot)) {
			// The entries are older than the snapshot, or were written by a deposed leader, so discard them (Raft figure 13,
			// step 7).
			entries.length = 0;
			await this.#removeSegmentsFrom(0);
		}

		this.#lastIndex = entries.at(-1)?.index ?? snapshotIndex;
		return entries;
	}
}

/**
 * Returns whether the entries are consistent with the snapshot: they begin right after it, or contain its last entry
 * with the same term.
 */
function matchesSnapshot(entries: readonly Entry[], snapshot: SnapshotHead | undefined): boolean {
	if (snapshot === undefined || snapshot.index === 0) return true;

	const firstIndex = entries[0]?.index;
	if (firstIndex === undefined) return false;
	if (firstIndex === snapshot.index + 1) return true;

	const lastEntryOfSnapshot = entries[snapshot.index - firstIndex];
	return lastEntryOfSnapshot?.term === snapshot.term;
}

async function noPause(): Promise<void> {}

/**
 * Fails with `LOG_CORRUPT` if the segment that the vote file records as the newest was deleted. Without this check, the
 * remaining segments would look like a valid but shorter log. The segment may be missing if a snapshot covers its first
 * entry, because older versions removed such segments without updating the vote file.
 */
function requireNewestSegment(
	dir: string,
	{ segments, snapshots }: LogFiles,
	stored: StoredHardState | undefined,
): void {
	const newest = stored?.newestSegment ?? 0;
	if (newest === 0 || Math.max(segments.at(-1) ?? 0, snapshots.at(-1) ?? 0) >= newest) return;

	throw new DiscoError(
		"LOG_CORRUPT",
		`${segmentPath(dir, newest)} is missing. It holds the newest writes and is not a disposable log file. Restore the file if you can. Otherwise, in a cluster: ` +
			"(1) on another server, run disco operator raft remove-peer -id=ID with this server's ID; (2) move this server's data directory aside; (3) restart this server, which then copies the state from the other servers. " +
			`To start a single server without these writes, remove ${dir}/vote`,
	);
}

interface DamagedSnapshot {
	readonly index: number;
	readonly error: unknown;
}

/** Returns the newest readable snapshot, and the damaged ones that are newer. */
async function readNewestSnapshot(
	options: StoreOptions,
	{ snapshots }: LogFiles,
): Promise<{ readonly snapshot: StoredSnapshot | undefined; readonly damaged: readonly DamagedSnapshot[] }> {
	const damaged: DamagedSnapshot[] = [];
	for (const index of [...snapshots].reverse()) {
		try {
			const snapshot = await readStoredSnapshot(options, index);
			if (snapshot?.head.index !== index)
				throw logCorrupt(
					snapshotPath(options.dir, index),
					12,
					"the index in the file differs from the index in the file name",
				);

			// The process may have crashed after writing the new snapshot but before removing the old one.
			for (const older of snapshots) if (older < index) await options.disk.remove(snapshotPath(options.dir, older));
			return { snapshot, damaged };
		} catch (error) {
			if (errorCode(error) !== "LOG_CORRUPT") throw error;
			damaged.push({ index, error });
		}
	}

	return { snapshot: undefined, damaged };
}

/** Returns the newest configuration in the log or the snapshot, committed or not. */
export function newestConfiguration(
	snapshot: SnapshotHead | undefined,
	entries: readonly Entry[],
): Configuration | undefined {
	const entry = entries.findLast(({ configuration }) => configuration !== undefined);
	return entry?.configuration ?? snapshot?.configuration;
}

/** Raft's own fields of a snapshot, which are stored as JSON in its first piece. */
interface HeadPiece {
	readonly configuration: Configuration;
	readonly configurationIndex: number;
	readonly indexOffset: number;
}

async function readStoredSnapshot({ disk, dir }: StoreOptions, index: number): Promise<StoredSnapshot | undefined> {
	const file = await readSnapshot(disk, snapshotPath(dir, index));
	if (file === undefined) return undefined;

	const [first = new Uint8Array(), ...pieces] = file.pieces;
	const head = JSON.parse(new TextDecoder().decode(first)) as HeadPiece;
	return { head: { ...file.head, ...head }, pieces };
}

/** Writes a snapshot like `writeSnapshot`, with Raft's own fields in front of the state. */
async function writeStoredSnapshot(
	disk: Disk,
	path: string,
	head: SnapshotHead,
	pieces: Iterable<Uint8Array>,
): Promise<void> {
	await writeSnapshot(disk, path, head, withHead(head, pieces));
}

/** Prepends a piece with Raft's fields. The remaining pieces belong to the state machine. */
function* withHead(head: SnapshotHead, pieces: Iterable<Uint8Array>): Generator<Uint8Array> {
	const { configuration, configurationIndex, indexOffset } = head;
	const piece: HeadPiece = { configuration, configurationIndex, indexOffset };
	yield new TextEncoder().encode(JSON.stringify(piece));
	yield* pieces;
}

function toStoredEntry({ index, term, type, data, configuration }: Entry): LogEntry {
	const command = configuration === undefined ? data : new TextEncoder().encode(JSON.stringify(configuration));
	return { type: storedTypes[type], term, index, command };
}

function fromStoredEntry({ index, term, type: stored, command }: LogEntry): Entry {
	const type = entryTypes.get(stored);
	assert(type !== undefined, "every stored entry type is known");
	if (type !== "configuration") return { index, term, type, data: command };
	const configuration = JSON.parse(new TextDecoder().decode(command)) as Configuration;
	return { index, term, type, data: new Uint8Array(), configuration };
}
