/**
 * The gossip tag in which a server describes its scheduled backups, so that every agent knows about them without
 * needing a request or a token.
 */
export const backupTag = "disco_backup";

/** The state of one server's scheduled backups. Times are rounded to whole seconds. */
export interface BackupState {
	readonly intervalMs: number;
	/** Time of the server's newest good backup, or 0 if it has none. */
	readonly newestMs: number;
	/**
	 * The step that failed in the server's last attempt as leader: `save` (writing the snapshot), `command` (running the
	 * configured command afterwards), or empty if none failed.
	 */
	readonly failed: "" | "save" | "command";
	/** Whether `backup.command` is set. */
	readonly hasCommand: boolean;
}

/**
 * Encodes the state as the value of the gossip tag: `INTERVAL,NEWEST,FAILED,HAS_COMMAND`. The times are in seconds, and
 * the last field is 0 or 1. Readers ignore the fields after those that they know.
 */
export function backupTagOf({ intervalMs, newestMs, failed, hasCommand }: BackupState): string {
	return `${Math.ceil(intervalMs / 1000)},${Math.floor(newestMs / 1000)},${failed},${Number(hasCommand)}`;
}

/** Decodes the state from a member's tags. Returns undefined if the member does not make backups. */
export function backupStateOf(tags: Readonly<Record<string, string>>): BackupState | undefined {
	const fields = /^(\d{1,12}),(\d{1,12}),(\w*)(?:,([01])\b)?/.exec(tags[backupTag] ?? "");
	const [, interval, newest, failed, command] = fields ?? [];
	if (failed === undefined) return undefined;

	return {
		intervalMs: Number(interval) * 1000,
		newestMs: Number(newest) * 1000,
		// A newer server may report a step that this version does not know. Treat it as a failed save.
		failed: failed === "" || failed === "command" ? failed : "save",
		hasCommand: command === "1",
	};
}

/**
 * Returns whether a backup's timestamp is more than ten minutes in the future, which means that a clock was wrong. Such
 * a backup must not delay the next one or count as recent.
 */
export function isFromFuture(timeMs: number, nowMs: number): boolean {
	return timeMs > nowMs + 600_000;
}
