import type { Clock, Disk, Timer } from "../../lib/env/index.ts";
import { decodeChecked, encodeChecked } from "./checked-json.ts";
import type { Position, Raft } from "./core/index.ts";

/**
 * The file that stores the index and the term of the newest committed entry, so that a restarted server can apply its
 * log without a leader. No write waits for it, and Raft's safety does not depend on it: it may be outdated, damaged or
 * missing. Older versions ignore it.
 */
const fileName = "commit";

/** The file is written this long after a commit, and so at most once in this time. */
const writeDelayMs = 1_000;

interface StoredCommit extends Position {
	/** When the file was written, in milliseconds since the Unix epoch. The state was current at about that time. */
	readonly atMs: number;
}

/** What a server knew when it stopped. A field is missing if the file does not tell it. */
export interface LastCommit {
	readonly replayThrough?: Position;
	readonly atMs?: number;
}

export async function writeCommitFile(disk: Disk, dir: string, { index, term, atMs }: StoredCommit): Promise<void> {
	await disk.writeAtomic(`${dir}/${fileName}`, encodeChecked({ index, term, atMs }));
}

/**
 * Returns the stored position if the log has that entry after its snapshot. An entry with the same index and term is
 * the same entry, and has the same predecessors (Raft §5.3), so all of them are committed.
 */
export async function readCommitFile(disk: Disk, dir: string, raft: Raft): Promise<LastCommit> {
	const path = `${dir}/${fileName}`;
	const stored = decodeChecked(await disk.read(path)) as StoredCommit | undefined;
	if (stored === undefined) return {};

	const { index, term, atMs } = stored;
	if (index <= raft.commitIndex) return { atMs };
	if (raft.termAt(index) === term) return { replayThrough: { index, term }, atMs };

	// The log was shortened or replaced. The file must not match an unrelated entry that the log gets later.
	await disk.remove(path);
	return {};
}

interface CommitWriterOptions {
	readonly clock: Clock;
	readonly disk: Disk;
	readonly dir: string;
	readonly raft: Raft;
	/** The position that `readCommitFile` has returned. */
	readonly stored: Position | undefined;
	/** Called for the first of consecutive failures. */
	readonly onError: (error: unknown) => void;
}

/** Keeps the file up to date in the background. */
export class CommitWriter {
	readonly #options: CommitWriterOptions;
	#stored: Position | undefined;
	/** Set from a commit until the write that follows it has finished. */
	#timer: Timer | undefined;
	#writing: Promise<void> | undefined;
	#isFailing = false;

	constructor(options: CommitWriterOptions) {
		this.#options = options;
		this.#stored = options.stored;
	}

	/** Schedules a write if the file is outdated. */
	update(): void {
		if (this.#timer !== undefined || this.#findNewer() === undefined) return;

		this.#timer = this.#options.clock.after(writeDelayMs, () => {
			this.#writing = this.#write().then(() => {
				this.#timer = undefined;
			});
		});
	}

	/** Performs a scheduled write immediately. `update` must not be called afterwards. */
	async close(): Promise<void> {
		this.#timer?.cancel();
		await this.#writing;
		await this.#write();
	}

	/** Returns the position to store, or undefined if the file needs no change. */
	#findNewer(): Position | undefined {
		const { raft } = this.#options;
		// A server without followers needs no file, because it elects itself as soon as it starts.
		if (raft.leadsAlone) return undefined;

		// The other servers can commit an entry before it is on this server's disk.
		const index = Math.min(raft.commitIndex, raft.durableIndex);
		const term = raft.termAt(index);
		if (term === undefined || index <= (raft.snapshot?.index ?? 0)) return undefined;

		const stored = this.#stored;
		const isNewer = stored === undefined || index > stored.index || term > stored.term;
		return isNewer ? { index, term } : undefined;
	}

	/** Never throws, because the log works without the file. The next `update` retries a failed write. */
	async #write(): Promise<void> {
		const { clock, disk, dir, onError } = this.#options;
		const position = this.#findNewer();
		if (position === undefined) return;

		try {
			await writeCommitFile(disk, dir, { ...position, atMs: clock.nowMs() });
			this.#stored = position;
			this.#isFailing = false;
		} catch (error) {
			if (!this.#isFailing) onError(error);
			this.#isFailing = true;
		}
	}
}
