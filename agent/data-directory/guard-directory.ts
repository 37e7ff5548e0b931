import { stat } from "node:fs/promises";
import { dirname, join } from "node:path";
import type { Activity, Clock, Disk, Timer } from "../../lib/env/index.ts";
import { errorCode, errorMessage } from "../../lib/errors.ts";
import type { Logger } from "../../lib/log/index.ts";
import type { DirectoryLock } from "./directory-lock.ts";

/** The pause between two checks of the directory. */
const checkIntervalMs = 5_000;

/**
 * Small files that the agent writes and never deletes. Their content is kept in memory, so that they can be restored.
 */
const cachedFiles = [
	"node-id",
	"raft-id",
	"etcd-log",
	"acl-tokens.json",
	"cluster/identity.json",
	"serf/local.keyring",
	"serf/remote.keyring",
	// These list the addresses of the other agents, so that an agent that was joined manually finds them again after a
	// restart.
	"serf/local.snapshot",
	"serf/remote.snapshot",
] as const;

/**
 * Deleting or replacing any guarded file changes the ctime of one of these paths, so most checks only need to stat
 * them. `serf/local.snapshot` is listed itself, because appending to a file does not change its directory's ctime.
 */
const watchedPaths = [".", "cluster", "serf", "serf/local.snapshot", "raft", "services", "checks"];
/** While none of these paths changes, only one in this many checks reads the files. */
const checksPerFullRead = 12;

/** Returns whether a file name is that of a stored service or check (see `agent/local/local-store.ts`). */
const isRegistration = (name: string) => /^[0-9a-f]{64}$/.test(name);

export interface GuardDependencies {
	readonly dir: string;
	readonly lock: Pick<DirectoryLock, "isHeld" | "renew">;
	readonly disk: Disk;
	/** Rewrites the Raft log's files if some are missing, and returns their names. */
	readonly restoreLog: () => Promise<readonly string[]>;
	/**
	 * Returns the number of registrations that must be on disk, or undefined while some of them are being stored or
	 * removed.
	 */
	readonly registrationCount: () => number | undefined;
	readonly saveRegistrations: () => Promise<void>;
	/** Called when another agent has taken over the directory. This agent must then stop. */
	readonly onTakenOver: () => void;
	readonly clock: Clock;
	readonly activity: Activity;
	readonly logger: Logger;
}

/**
 * Periodically checks whether files in the data directory were deleted while the agent is running, and rewrites them
 * from memory. Such a loss would otherwise go unnoticed, because open files remain usable after they are deleted, and
 * everything would be gone at the next start.
 */
export function guardDataDir(deps: GuardDependencies): {
	readonly check: () => Promise<void>;
	readonly stop: () => void;
} {
	const { dir, lock, disk, clock, activity, logger } = deps;
	const contents = new Map<string, Uint8Array>();
	let device: number | undefined;
	let lastError = "";
	/** Whether the last check found fewer registration files than expected. */
	let wasMissing = false;
	let timer: Timer | undefined;
	let isStopped = false;
	/** A fingerprint of the lock and the watched paths, and how many checks in a row have found it unchanged. */
	let lastFingerprint = { version: "", repeats: 0 };

	/**
	 * Returns false if the directory's disk is not mounted. In that case, its files are not lost, and must not be written
	 * to another disk.
	 */
	async function isMounted(): Promise<boolean> {
		const found = await stat(dir).catch(() => undefined);
		// If the directory was deleted, its parent shows which file system is mounted.
		const current = found ?? (await stat(dirname(dir)));
		device ??= current.dev;
		if (device === current.dev) return true;

		logOnce(`the disk that holds ${dir} is no longer mounted; mount it again and restart this agent`);
		return false;
	}

	function logOnce(text: string): void {
		if (text !== lastError) logger.error(text);
		lastError = text;
	}

	async function restoreCachedFiles(): Promise<string[]> {
		const restored: string[] = [];

		for (const name of cachedFiles) {
			const path = join(dir, name);
			const content = await disk.read(path);
			const cached = contents.get(name);
			if (content !== undefined) contents.set(name, content);
			else if (cached !== undefined) {
				await disk.makeDir(dirname(path));
				await disk.writeAtomic(path, cached, 0o600);
				restored.push(name);
			}
		}

		return restored;
	}

	async function restoreRegistrations(): Promise<string[]> {
		const countBefore = deps.registrationCount();
		const lists = await Promise.all(["services", "checks"].map((name) => disk.list(join(dir, name))));
		// The count is undefined while registrations are changing. It is then treated as 0, so that nothing counts as
		// missing.
		const count = Math.min(countBefore ?? 0, deps.registrationCount() ?? 0);
		const isMissing = lists.flat().filter(isRegistration).length < count;

		// Require two misses in a row: registrations may have changed while the directories were listed, but that is
		// unlikely to happen twice.
		const isLost = isMissing && wasMissing;
		wasMissing = isMissing;
		if (!isLost) return [];

		await deps.saveRegistrations();
		return ["services", "checks"];
	}

	async function check(): Promise<void> {
		try {
			if (!(await isMounted())) return;

			if (!(await lock.isHeld())) {
				await disk.makeDir(dir);
				await lock.renew();
			}

			const logFiles = (await deps.restoreLog()).map((name) => `raft/${name}`);
			const restored = [...(await restoreCachedFiles()), ...logFiles, ...(await restoreRegistrations())];
			if (restored.length > 0)
				logger.error(
					"files in the data directory were deleted while this agent was running, and it has restored them from memory. To start with an empty data directory, stop the agent before you delete the files",
					{ dir, files: restored.join(" ") },
				);
			lastError = "";
		} catch (error) {
			if (errorCode(error) === "DATA_FOLDER_IN_USE") {
				stop();
				logger.error(`stopping, because another agent has taken over the data directory: ${errorMessage(error)}`);
				deps.onTakenOver();
			} else logOnce(`failed to check for deleted files in the data directory: ${errorMessage(error)}`);
		}
	}

	/**
	 * Runs the full check only when needed. After a change it runs twice in a row, because timestamps are too coarse to
	 * reveal a second change in quick succession, and because a loss of registrations must be confirmed by a second
	 * check.
	 */
	async function checkIfChanged(): Promise<void> {
		const results = await Promise.allSettled([
			lock.isHeld(),
			...watchedPaths.map(async (path) => (await stat(join(dir, path))).ctimeMs),
		]);
		const version = results.map((result) => (result.status === "fulfilled" ? result.value : "failed")).join();
		lastFingerprint = { version, repeats: version === lastFingerprint.version ? lastFingerprint.repeats + 1 : 0 };

		// `repeats` is 0 right after a change, so the periodic condition covers the first of the two runs.
		const isDue = lastFingerprint.repeats === 1 || lastFingerprint.repeats % checksPerFullRead === 0;
		if (isDue || hasOpenProblem()) await check();
	}

	function hasOpenProblem(): boolean {
		return wasMissing || lastError !== "";
	}

	function checkAndReschedule(): void {
		void checkIfChanged().finally(() => {
			const hasWork = lastFingerprint.repeats === 0 || hasOpenProblem();
			if (!isStopped) timer = activity.afterTick(checkIntervalMs, checkAndReschedule, { hasWork });
		});
	}

	function stop(): void {
		isStopped = true;
		timer?.cancel();
	}

	timer = clock.after(0, checkAndReschedule);
	return { check, stop };
}
