import type { Disk, Random } from "../../lib/env/index.ts";
import type { Peer } from "./core/index.ts";
import { writeHardState } from "./hard-state.ts";
import {
	localFormat,
	parseFileNumber,
	readLogLayout,
	snapshotPath,
	stagedPrefix,
	stagedSnapshotPath,
	writeRaftLayout,
} from "./log-directory.ts";
import { writeStoredSnapshot } from "./raft-store.ts";
import { recoverLocalLog } from "./recover.ts";
import type { StateMachine } from "./replicated-log.ts";

export interface UpgradeOptions<Result> {
	readonly disk: Disk;
	readonly dir: string;
	readonly random: Random;
	readonly self: Peer;
	readonly machine: StateMachine<Result>;
}

/**
 * Converts the single-server log of older versions (`disco-log 1`), which other servers could not join, into a Raft log
 * with this server as the only voter. The entire content becomes one snapshot. Also finishes an interrupted upgrade.
 *
 * A crash leaves either the old log or the new one. The snapshot is first written under a staging name, which the old
 * layout ignores. Rewriting the layout file then commits the upgrade. Only after that are the old files removed and the
 * snapshot renamed.
 *
 * Fails with `LOG_CORRUPT` or `LOG_FORMAT_UNKNOWN`.
 */
export async function upgradeLocalLog<Result>(options: UpgradeOptions<Result>): Promise<void> {
	const { disk, dir } = options;
	if ((await readLogLayout(disk, dir)) === localFormat) await stageRaftLog(options);
	await activateStagedSnapshot(disk, dir);
}

/** Writes the staged snapshot and the vote file, and then switches the directory to the Raft layout. */
async function stageRaftLog<Result>(options: UpgradeOptions<Result>): Promise<void> {
	const { disk, dir, self, machine } = options;
	// Remove any staged snapshot that an interrupted attempt left behind.
	for (const name of await disk.list(dir))
		if (parseFileNumber(name, stagedPrefix) !== undefined) await disk.remove(`${dir}/${name}`);

	const { writer, lastIndex, lastTerm } = await recoverLocalLog(options);
	await writer.closeSegment();

	const configuration = { servers: [{ ...self, voter: true }] };
	const head = { index: lastIndex, term: lastTerm, configuration, configurationIndex: lastIndex, indexOffset: 0 };
	if (lastIndex > 0) await writeStoredSnapshot(disk, stagedSnapshotPath(dir, lastIndex), head, machine.snapshot());
	await writeHardState(disk, dir, { term: lastTerm, votedFor: undefined });
	await writeRaftLayout(disk, dir);
}

/**
 * Removes the old segments and snapshots, and gives the staged snapshot its final name. Does nothing if no snapshot is
 * staged.
 */
async function activateStagedSnapshot(disk: Disk, dir: string): Promise<void> {
	const names = await disk.list(dir);
	const index = names.map((name) => parseFileNumber(name, stagedPrefix)).find((number) => number !== undefined);
	if (index === undefined) return;

	for (const name of names) {
		if (parseFileNumber(name, "log-") === undefined && parseFileNumber(name, "snapshot-") === undefined) continue;
		await disk.remove(`${dir}/${name}`);
	}
	await disk.rename(stagedSnapshotPath(dir, index), snapshotPath(dir, index));
}
