import { join, resolve } from "node:path";
import { DiscoError } from "../../lib/errors.ts";
import type { Fragment } from "./keys.ts";

const intervalMsDefault = 3_600_000;
const intervalMsMin = 5_000;
const retainDefault = 24;
const retainMax = 10_000;

/** Settings for the backups that a server takes while it is the leader (`backup`). */
export interface BackupConfig {
	readonly dir: string;
	readonly intervalMs: number;
	/** Number of files that this server keeps. */
	readonly retain: number;
	/** A shell command to run after each backup, or an empty string. */
	readonly command: string;
}

/**
 * Returns the backup settings, or undefined if backups are off. Any setting in the block turns them on, unless
 * `enabled` is false. Fails with `CONFIG_INVALID`.
 */
export function backupConfig(
	{ backup = {}, data_dir: dataDir = "" }: Fragment,
	isServer: boolean,
): BackupConfig | undefined {
	const { interval: intervalMs = intervalMsDefault, retain = retainDefault, path = "", command = "" } = backup;
	const { enabled = Object.keys(backup).length > 0 } = backup;

	if (intervalMs < intervalMsMin) throw invalid('backup.interval must be at least 5s; use a duration such as "1h"');
	if (retain < 1 || retain > retainMax)
		throw invalid(`backup.retain: ${retain} is out of range; set the number of files to keep, from 1 to ${retainMax}`);

	if (!enabled || !isServer) return undefined;
	if (path === "" && dataDir === "")
		throw invalid("backup.path is missing, and this server has no data_dir; set a directory for the backups");
	return { dir: resolve(path || join(dataDir, "backups")), intervalMs, retain, command };
}

/**
 * Returns the command that gets each backup together with the cluster's secrets, or an empty string. Clients ignore it,
 * so that all machines can have the same variables. Fails with `CONFIG_INVALID`.
 */
export function archiveCommand(
	env: Readonly<Record<string, string | undefined>>,
	agent: { readonly isServer: boolean; readonly isSecure: boolean; readonly backup: BackupConfig | undefined },
): string {
	const command = env["DISCO_BACKUP_COMMAND"]?.trim() ?? "";
	if (command === "" || !agent.isServer) return "";
	// `cluster init` loads the configuration before it creates the identity, so only the agent's start can refuse this.
	if (!agent.isSecure) return command;

	if (agent.backup === undefined) throw invalid("DISCO_BACKUP_COMMAND needs backups; set backup { enabled = true }");
	if (agent.backup.command !== "") throw invalid("set only one of DISCO_BACKUP_COMMAND and backup.command");
	return command;
}

function invalid(text: string): DiscoError {
	return new DiscoError("CONFIG_INVALID", text);
}
