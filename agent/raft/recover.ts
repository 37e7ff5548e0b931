import type { Disk, Random } from "../../lib/env/index.ts";
import { DiscoError, errorMessage } from "../../lib/errors.ts";
import { openLogDir, segmentPath, snapshotPath } from "./log-directory.ts";
import type { StateMachine } from "./replicated-log.ts";
import type { LogEntry } from "./segment-format.ts";
import { logCorrupt, scanSegment } from "./segment-scan.ts";
import { SegmentWriter } from "./segment-writer.ts";
import { readSnapshot } from "./snapshot-file.ts";

export interface RecoveredLocalLog {
	readonly writer: SegmentWriter;
	readonly lastIndex: number;
	readonly lastTerm: number;
	readonly snapshotIndex: number;
	/** Number of entries that were applied after the snapshot. */
	readonly entryCount: number;
}

/**
 * Reads the single-server log of older versions: restores the newest snapshot, applies the entries after it, and
 * removes an incomplete write at the end of the last segment. Used when such a log is upgraded to Raft.
 */
export async function recoverLocalLog<Result>(options: {
	readonly disk: Disk;
	readonly dir: string;
	readonly random: Random;
	readonly machine: StateMachine<Result>;
}): Promise<RecoveredLocalLog> {
	const { disk, dir, machine } = options;
	const { segments, snapshots } = await openLogDir(disk, dir);
	const snapshot = await restoreNewestSnapshot(disk, dir, snapshots, machine);
	const writer = new SegmentWriter({ ...options, segments });
	await writer.removeThrough(snapshot.index);
	const remainingSegments = findRemainingSegments(segments, snapshot.index);

	let { index: lastIndex, term: lastTerm } = snapshot;
	for (const [at, firstIndex] of remainingSegments.entries()) {
		const path = segmentPath(dir, firstIndex);
		const last = at === remainingSegments.length - 1;
		// The first segment may overlap the snapshot. Each later one must begin right after the previous one.
		const expected = at === 0 ? Math.min(firstIndex, lastIndex + 1) : lastIndex + 1;
		if (firstIndex !== expected)
			throw logCorrupt(path, 0, `entries ${expected} to ${firstIndex - 1} are missing before this file`);

		const bytes = (await disk.read(path)) ?? new Uint8Array();
		const { entries, validSizeBytes, salt } = scanSegment(bytes, { path, firstIndex, last });
		for (const entry of entries) applyEntry(machine, entry, snapshot.index);

		const newestEntry = entries.at(-1);
		if (newestEntry !== undefined && newestEntry.index > lastIndex) {
			lastIndex = newestEntry.index;
			lastTerm = newestEntry.term;
		}

		if (!last) continue;
		// New entries can go into the last segment only if it has a header and does not end before the snapshot.
		const endsBeforeSnapshot = firstIndex + entries.length <= lastIndex;
		if (validSizeBytes === 0 || endsBeforeSnapshot) await writer.dropLast();
		else await writer.reopenLast(validSizeBytes, salt);
	}

	return { writer, lastIndex, lastTerm, snapshotIndex: snapshot.index, entryCount: lastIndex - snapshot.index };
}

/**
 * Returns the segments that `removeThrough` leaves: those with entries after the snapshot, and always the last one. A
 * segment is identified by the index of its first entry.
 */
function findRemainingSegments(segments: readonly number[], snapshotIndex: number): readonly number[] {
	return segments.filter((_, at) => {
		const nextFirstIndex = segments[at + 1];
		return nextFirstIndex === undefined || nextFirstIndex > snapshotIndex + 1;
	});
}

async function restoreNewestSnapshot<Result>(
	disk: Disk,
	dir: string,
	snapshots: readonly number[],
	machine: StateMachine<Result>,
): Promise<{ readonly index: number; readonly term: number }> {
	const newest = snapshots.at(-1);
	if (newest === undefined) return { index: 0, term: 0 };

	const path = snapshotPath(dir, newest);
	const snapshot = await readSnapshot(disk, path);
	if (snapshot === undefined || snapshot.head.index !== newest)
		throw logCorrupt(path, 12, "the index in the file differs from the index in the file name");

	await machine.restore(snapshot.pieces);
	// The process may have crashed after writing the new snapshot but before removing the old ones.
	for (const index of snapshots.slice(0, -1)) await disk.remove(snapshotPath(dir, index));
	return snapshot.head;
}

function applyEntry<Result>(machine: StateMachine<Result>, entry: LogEntry, snapshotIndex: number): void {
	if (entry.index <= snapshotIndex || entry.type !== "command") return;
	try {
		machine.apply(entry.index, entry.command);
	} catch (error) {
		throw new DiscoError("LOG_FAILED", `entry ${entry.index} cannot be applied: ${errorMessage(error)}`, {
			cause: error,
		});
	}
}
