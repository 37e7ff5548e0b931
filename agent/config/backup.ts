import { join, resolve } from "node:path";
import { DiscoError } from "../../lib/errors.ts";
import type { Fragment } from "./keys.ts";

const intervalMsDefault = 3_600_000;
const intervalMsMin = 5_000;
const retainDefault = 24;
const retainMax = 10_000;

/** The backups that a server saves while it leads (`backup`). */
export interface BackupConfig {
	readonly dir: string;
	readonly intervalMs: number;
	/** Number of files that this server keeps. */
	readonly retain: number;
	/** Shell command that runs after each backup; empty for none. */
	readonly command: string;
}

/** Returns undefined if backups are off. Any setting in the block turns them on, unless `enabled` is false. Fails with `CONFIG_INVALID`. */
export function backupConfig(
	{ backup = {}, data_dir: dataDir = "" }: Fragment,
	isServer: boolean,
): BackupConfig | undefined {
	const { interval: intervalMs = intervalMsDefault, retain = retainDefault, path = "", command = "" } = backup;
	const { enabled = Object.keys(backup).length > 0 } = backup;
	if (intervalMs < intervalMsMin) throw invalid('backup.interval is below 5s; write a time such as "1h"');
	if (retain < 1 || retain > retainMax)
		throw invalid(`backup.retain: ${retain} is not from 1 to ${retainMax}; write the number of files to keep`);
	if (!enabled || !isServer) return undefined;
	if (path === "" && dataDir === "")
		throw invalid("backup.path is missing, and this server has no data_dir; set a directory for the backups");
	return { dir: resolve(path || join(dataDir, "backups")), intervalMs, retain, command };
}

function invalid(text: string): DiscoError {
	return new DiscoError("CONFIG_INVALID", text);
}
