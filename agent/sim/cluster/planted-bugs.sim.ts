import { describe, expect, it } from "vitest";
import { crc32 } from "../../../lib/checksum/index.ts";
import type { AppendFile, Clock, Disk } from "../../../lib/env/index.ts";
import { raftRules, writeHardState } from "../../raft/index.ts";
import { powerCuts } from "./power-cuts.ts";
import { runCluster } from "./run.ts";
import { damagedLastWrites, figure8, injectDataLoss, jumpingClocks, restartedVoters } from "./schedules.ts";
import type { Sabotage } from "./world.ts";

/**
 * Well-known bugs in Raft implementations, planted one at a time. If the simulator did not find them, its other results
 * would prove nothing.
 */
const bugs: readonly {
	readonly name: string;
	readonly sabotage: Sabotage;
	readonly found: RegExp;
	readonly run?: Pick<Parameters<typeof runCluster>[0], "faults" | "appendEntriesMax">;
	/** The first seed that finds the bug (default: 1), so that CI can skip the earlier ones. */
	readonly firstSeed?: number;
}[] = [
	{
		name: "a vote is given to a candidate with an older log (§5.4.1)",
		firstSeed: 12,
		sabotage: { rules: { ...raftRules, upToDate: () => true } },
		found:
			/committed entries are never removed|state machine safety|linearizability|log matching|terms do not decrease/,
	},
	{
		name: "term and vote are not stored (figure 2, persistent state)",
		sabotage: { disk: (disk) => ({ ...forwarded(disk), writeAtomic: ignoreLaterVotes(disk) }) },
		found: /election safety|no entry from a later term/,
	},
	{
		name: "entries are acknowledged before they are synced",
		sabotage: {
			disk: (disk) => ({ ...forwarded(disk), openAppend: async (path) => unsynced(await disk.openAppend(path)) }),
		},
		found: /state machine safety|linearizability|log matching|does not start/,
	},
	{
		name: "slow disks: entries are acknowledged after 100 ms, synced or not",
		sabotage: {
			disk: (disk, clock) => ({
				...forwarded(disk),
				openAppend: async (path) => withEarlySync(await disk.openAppend(path), clock),
			}),
		},
		found: /state machine safety|linearizability|log matching|does not start/,
		firstSeed: 28,
	},
	{
		name: "damaged disks: checksums are ignored",
		sabotage: { disk: (disk) => ({ ...forwarded(disk), read: ignoreChecksums(disk) }) },
		found: /state machine safety|invariant broken|does not start|log matching|linearizability/,
	},
	{
		name: "damaged disks: a server starts without the damaged entries and the ones after them",
		sabotage: { disk: (disk) => ({ ...forwarded(disk), read: stopAtBadChecksum(disk) }) },
		found: /state machine safety|linearizability|log matching/,
		run: { faults: damagedLastWrites },
	},
	{
		name: "deleted data: a server without data votes for the one whose address it has",
		sabotage: { trustsAddresses: true, hidesCatchingUp: true },
		found: /state machine safety|linearizability|log matching|invariant broken/,
		run: { faults: injectDataLoss },
	},
	{
		name: "deleted data: a server that has kept its ID votes before it has caught up",
		sabotage: { hidesCatchingUp: true },
		found: /state machine safety|linearizability|log matching|invariant broken/,
		run: { faults: injectDataLoss },
		firstSeed: 2,
	},
	{
		name: "full disks: the part of a write that was still stored stays in the log",
		sabotage: {
			disk: (disk) => ({
				...forwarded(disk),
				openAppend: async (path) => withoutTruncation(await disk.openAppend(path)),
			}),
		},
		found: /does not start/,
		firstSeed: 2,
	},
	{
		name: "clocks that jump: sessions expire by the wall clock",
		sabotage: { clock: wallClock },
		found: /^lock: /,
		run: { faults: jumpingClocks },
	},
	{
		name: "late messages: a follower obeys the leader of an earlier term",
		sabotage: { obeysOldTerms: true },
		found: /state machine safety|invariant broken|linearizability|log matching/,
	},
	{
		name: "a leader answers reads without asking whether it still leads (§8)",
		sabotage: { unverifiedReads: true, leaderLeaseTimeoutMs: 60_000 },
		found: /linearizability/,
		firstSeed: 6,
	},
	{
		name: "a follower commits entries that were not compared with the leader's (figure 2, AppendEntries 5)",
		sabotage: {
			rules: { ...raftRules, followerCommitIndex: (leaderCommit, _, lastIndex) => Math.min(leaderCommit, lastIndex) },
		},
		found: /state machine safety/,
		run: { appendEntriesMax: 1 },
		firstSeed: 10,
	},
	{
		name: "entries of earlier terms are committed by counting (figure 8)",
		sabotage: { rules: { ...raftRules, commitsByCounting: () => true } },
		found: /state machine safety/,
		run: { appendEntriesMax: 1, faults: figure8 },
		firstSeed: 5,
	},
	{
		name: "a restarted server has forgotten its vote, but not the term",
		sabotage: { disk: (disk) => ({ ...forwarded(disk), writeAtomic: withoutVote(disk) }) },
		found: /election safety/,
		run: { faults: restartedVoters },
		// About one seed in 20 finds it.
		firstSeed: 60,
	},
	{
		name: "a restarted server trusts the stored commit index without comparing the term",
		sabotage: { ignoresCommitTerm: true },
		found: /state machine safety/,
		run: { faults: powerCuts },
	},
];

const seedsMax = 60;

describe("the simulator finds", () => {
	it.each(bugs)("$name", { timeout: 600_000 }, async ({ name, sabotage, found, run, firstSeed = 1 }) => {
		for (let seed = firstSeed; seed < firstSeed + seedsMax; seed++) {
			const { violation } = await runCluster({ seed, sabotage, ...run });
			if (violation === undefined) continue;
			process.stdout.write(`planted: ${name}: seed ${seed}: ${violation}\n`);
			expect(violation).toMatch(found);
			return;
		}
		expect.fail(`not found in ${seedsMax} seeds`);
	});
});

function forwarded(disk: Disk): Disk {
	return {
		read: (path) => disk.read(path),
		writeAtomic: (path, content) => disk.writeAtomic(path, content),
		rename: (from, to) => disk.rename(from, to),
		openAppend: (path) => disk.openAppend(path),
		list: (dir) => disk.list(dir),
		makeDir: (dir) => disk.makeDir(dir),
		remove: (path) => disk.remove(path),
	};
}

/**
 * Performs only the first write to the `vote` file and ignores later ones. The first is needed because a server does
 * not start without the file.
 */
function ignoreLaterVotes(disk: Disk): Disk["writeAtomic"] {
	return async (path, content) => {
		if (!path.endsWith("/vote") || (await disk.read(path)) === undefined) await disk.writeAtomic(path, content);
	};
}

/** Stores the term, but not which candidate the server voted for. */
function withoutVote(disk: Disk): Disk["writeAtomic"] {
	return async (path, content) => {
		if (!path.endsWith("/vote")) return disk.writeAtomic(path, content);
		const [json = ""] = new TextDecoder().decode(content).split("\n");
		const { term } = JSON.parse(json) as { readonly term: number };
		await writeHardState(disk, path.slice(0, -"/vote".length), { term, votedFor: undefined });
	};
}

/** A file that reports successful syncs, but leaves the data in the disk's cache. */
function unsynced(file: AppendFile): AppendFile {
	return {
		get sizeBytes() {
			return file.sizeBytes;
		},
		append: (pieces) => file.append(pieces),
		sync: async () => undefined,
		appendSynced: (pieces) => file.append(pieces),
		truncate: (sizeBytes) => file.truncate(sizeBytes),
		close: () => file.close(),
	};
}

/** A file that reports a sync as successful after a delay, even if the disk is still busy. */
function withEarlySync(file: AppendFile, clock: Clock): AppendFile {
	const timeout = () => new Promise<void>((resolve) => clock.after(100, resolve));
	return {
		...unsynced(file),
		get sizeBytes() {
			return file.sizeBytes;
		},
		sync: () => Promise.race([file.sync(), timeout()]),
		appendSynced: (pieces) => Promise.race([file.appendSynced(pieces), timeout()]),
	};
}

/** A clock whose longer timers follow the wall clock. */
function wallClock(clock: Clock): Clock {
	return {
		nowMs: () => clock.nowMs(),
		monotonicMs: () => clock.monotonicMs(),
		after: (delayMs, callback) => {
			if (delayMs < 5_000) return clock.after(delayMs, callback);
			const dueMs = clock.nowMs() + delayMs;
			const poll = () => {
				if (clock.nowMs() >= dueMs) callback();
				else timer = clock.after(500, poll);
			};
			let timer = clock.after(500, poll);
			return { cancel: () => timer.cancel() };
		},
	};
}

/** A file that ignores truncation. */
function withoutTruncation(file: AppendFile): AppendFile {
	return {
		...unsynced(file),
		get sizeBytes() {
			return file.sizeBytes;
		},
		sync: () => file.sync(),
		appendSynced: (pieces) => file.appendSynced(pieces),
		truncate: async () => undefined,
	};
}

const segmentHeaderBytes = 28;
const entryHeaderBytes = 29;

/** Reads log segments with recomputed checksums, so that any data looks valid. */
function ignoreChecksums(disk: Disk): Disk["read"] {
	return readWithVisitor(disk, (bytes, { begin, end, checksum }) => {
		new DataView(bytes.buffer, bytes.byteOffset).setUint32(begin, checksum);
		return end;
	});
}

/** Reads log segments only up to the first checksum mismatch. */
function stopAtBadChecksum(disk: Disk): Disk["read"] {
	return readWithVisitor(disk, (bytes, { begin, end, checksum }) => {
		return new DataView(bytes.buffer, bytes.byteOffset).getUint32(begin) === checksum ? end : undefined;
	});
}

interface RawEntry {
	readonly begin: number;
	readonly end: number;
	/** The checksum that matches the data. */
	readonly checksum: number;
}

/**
 * Calls `visit` for each entry of a segment. `visit` returns the offset of the next entry, or undefined to truncate the
 * segment before this entry.
 */
function readWithVisitor(disk: Disk, visit: (bytes: Uint8Array, entry: RawEntry) => number | undefined): Disk["read"] {
	return async (path) => {
		const bytes = await disk.read(path);
		if (bytes === undefined || !path.includes("/log-") || bytes.length < segmentHeaderBytes) return bytes;
		const view = new DataView(bytes.buffer, bytes.byteOffset, bytes.length);
		const salt = view.getUint32(20);
		let begin = segmentHeaderBytes;

		while (begin + entryHeaderBytes <= bytes.length) {
			const end = begin + entryHeaderBytes + view.getUint32(begin + 4);
			const next =
				end > bytes.length
					? undefined
					: visit(bytes, { begin, end, checksum: crc32(bytes.subarray(begin + 4, end), salt) });
			if (next === undefined) return bytes.slice(0, begin);
			begin = next;
		}

		return bytes;
	};
}
