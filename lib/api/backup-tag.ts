/** The gossip tag in which a server describes its scheduled backups, so that every agent knows them without a request or a token. */
export const backupTag = "disco_backup";

/** The scheduled backups of one server. Times are whole seconds. */
export interface BackupState {
	readonly intervalMs: number;
	/** Time of its newest good backup; 0 if it has none. */
	readonly newestMs: number;
	/** The step that failed in its last attempt as the leader. */
	readonly failed: "" | "save" | "command";
}

export function backupTagOf({ intervalMs, newestMs, failed }: BackupState): string {
	return `${Math.ceil(intervalMs / 1000)},${Math.floor(newestMs / 1000)},${failed}`;
}

/** Returns undefined for a member that makes no backups. */
export function backupStateOf(tags: Readonly<Record<string, string>>): BackupState | undefined {
	const [, interval, newest, failed] = /^(\d{1,12}),(\d{1,12}),(\w*)/.exec(tags[backupTag] ?? "") ?? [];
	if (failed === undefined) return undefined;
	return {
		intervalMs: Number(interval) * 1000,
		newestMs: Number(newest) * 1000,
		failed: failed === "" || failed === "command" ? failed : "save",
	};
}

/** Returns whether a backup has a time that cannot be right, so that it must not delay the next one or count as recent. */
export function isFromFuture(timeMs: number, nowMs: number): boolean {
	return timeMs > nowMs + 600_000;
}
