import type { ChangeListener, WatchSet } from "../../endpoints/index.ts";
import type { FrontOptions } from "../handler/options.ts";

/**
 * Numbers in memory that all threads share. The main thread increments them before any client can see the result of a change, so a repeated
 * answer is exact while the numbers that it depends on are the same.
 */

/** Counts all changes of the state. */
const everything = 0;
/** Counts changes that concern every answer: of rights, of the leader, and of the agent's own settings. */
const rules = 1;
/** 1 while this server may answer reads in the default consistency mode. */
const answersReads = 2;
/** The time at which the main thread last confirmed the others, in milliseconds. */
const confirmedAt = 3;
const firstTopic = 4;
/** Several topics can share a number. This only costs repetitions. */
const topicCount = 16_384;

/**
 * Time after which the main thread has to confirm the numbers again. It is shorter than the difference between the lease of a leader and the
 * earliest election of another one (500 ms with `raft_multiplier` 1), so a stalled server does not repeat answers of a former leader.
 */
const confirmedMsMax = 250;

/** The numbers that an answer depends on: pairs of a position and the value there, and the value of `rules`. */
export interface Stamp {
	readonly rules: number;
	readonly topics: readonly number[];
}

export function createVersionMemory(): SharedArrayBuffer {
	return new SharedArrayBuffer((firstTopic + topicCount) * Int32Array.BYTES_PER_ELEMENT);
}

/** Changes the numbers. Only the main thread does this. */
export class VersionWriter {
	readonly #cells: Int32Array;
	readonly #nowMs: () => number;

	/** `changes` is the number of changes that the store has already counted. `nowMs` returns the same time in all threads. */
	constructor(memory: SharedArrayBuffer, changes: number, nowMs = sharedNowMs) {
		this.#cells = new Int32Array(memory);
		this.#nowMs = nowMs;
		Atomics.store(this.#cells, everything, changes | 0);
	}

	readonly changed: ChangeListener = (kind, name) => {
		Atomics.add(this.#cells, everything, 1);
		if (kind === "all" || (kind === "table" && name.startsWith("acl"))) this.rulesChanged();
		Atomics.add(this.#cells, cellOf(`${kind}:${name}`), 1);
	};

	rulesChanged(): void {
		Atomics.add(this.#cells, rules, 1);
	}

	/** Returns how many changes the store has counted, in 32 bits. */
	changesNow(): number {
		return Atomics.load(this.#cells, everything);
	}

	/** Returns the present value of `rules`, for `stampOf`. */
	rulesNow(): number {
		return Atomics.load(this.#cells, rules);
	}

	/** Says whether the other threads may repeat answers, for `confirmedMsMax` at most. */
	confirm(mayAnswer: boolean): void {
		// With a new time, an old permission would be valid again for a moment.
		if (mayAnswer) Atomics.store(this.#cells, confirmedAt, this.#nowMs());
		Atomics.store(this.#cells, answersReads, mayAnswer ? 1 : 0);
	}

	/**
	 * Returns what an answer depends on, or undefined if something has changed since it was read. `rulesBefore` is the value of `rulesNow` at
	 * the beginning of the request.
	 */
	stampOf(notes: WatchSet, rulesBefore: number): Stamp | undefined {
		if (!notes.isCurrent || rulesBefore !== this.rulesNow()) return undefined;
		const cells = notes.movesWithAll ? [everything] : notes.topics.map(cellOf);
		return { rules: rulesBefore, topics: cells.flatMap((cell) => [cell, Atomics.load(this.#cells, cell)]) };
	}
}

/** The versions of a server. They are created when they are first used, because each write takes a little longer from then on. */
export class ServerVersions {
	readonly #store: FrontOptions["store"];
	readonly #nowMs: () => number;
	#opened: { readonly memory: SharedArrayBuffer; readonly writer: VersionWriter } | undefined;

	constructor(store: FrontOptions["store"], nowMs = sharedNowMs) {
		this.#store = store;
		this.#nowMs = nowMs;
	}

	open(): { readonly memory: SharedArrayBuffer; readonly writer: VersionWriter } {
		if (this.#opened !== undefined) return this.#opened;
		const memory = createVersionMemory();
		const writer = new VersionWriter(memory, this.#store.changes, this.#nowMs);
		this.#store.listen(writer.changed);
		this.#opened = { memory, writer };
		return this.#opened;
	}

	/** Ends all known answers, because something that every answer can depend on has changed. */
	rulesChanged(): void {
		this.#opened?.writer.rulesChanged();
	}

	/** Stops counting changes. */
	close(): void {
		this.#store.listen(undefined);
	}
}

/** Compares the numbers with those of known answers. */
export class VersionReader {
	readonly #cells: Int32Array;
	readonly #nowMs: () => number;

	constructor(memory: SharedArrayBuffer, nowMs = sharedNowMs) {
		this.#cells = new Int32Array(memory);
		this.#nowMs = nowMs;
	}

	/** Returns how many changes the store has counted, in 32 bits. */
	changesNow(): number {
		return Atomics.load(this.#cells, everything);
	}

	rulesNow(): number {
		return Atomics.load(this.#cells, rules);
	}

	/** Returns whether other threads than the main one may decide about answers. */
	isConfirmed(): boolean {
		const cells = this.#cells;
		if (Atomics.load(cells, answersReads) !== 1) return false;
		// The difference is right even after the time no longer fits into 32 bits.
		return ((this.#nowMs() - Atomics.load(cells, confirmedAt)) | 0) <= confirmedMsMax;
	}

	/** Returns whether the answer would still be the same, for other threads than the main one. */
	isCurrent(stamp: Stamp): boolean {
		return this.isConfirmed() && this.isSame(stamp);
	}

	/** Returns whether nothing has changed that the answer depends on. */
	isSame({ rules: ofRules, topics }: Stamp): boolean {
		if (this.rulesNow() !== ofRules) return false;
		const cells = this.#cells;
		for (let at = 0; at < topics.length; at += 2) {
			if (Atomics.load(cells, topics[at] as number) !== topics[at + 1]) return false;
		}
		return true;
	}
}

/** `performance.now` begins at another moment in each thread, but `process.hrtime` does not. */
const [startSeconds, startNs] = process.hrtime();
const startMs = startSeconds * 1000 + startNs / 1e6 - performance.now();

/** Returns the same time in all threads, in whole milliseconds and 32 bits. */
function sharedNowMs(): number {
	return (startMs + performance.now()) | 0;
}

/** Returns the position of a topic's number (FNV-1a). */
function cellOf(topic: string): number {
	let hash = 0x811c9dc5;
	for (let at = 0; at < topic.length; at++) hash = Math.imul(hash ^ topic.charCodeAt(at), 0x01000193);
	return firstTopic + ((hash >>> 0) % topicCount);
}
