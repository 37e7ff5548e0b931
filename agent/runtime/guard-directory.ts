import { stat } from "node:fs/promises";
import { dirname, join } from "node:path";
import { afterAbout, type Clock, type Disk, type Timer } from "../../lib/env/index.ts";
import { errorCode, errorMessage } from "../../lib/errors.ts";
import type { Logger } from "../../lib/log/index.ts";
import type { DirectoryLock } from "./directory-lock.ts";

/** Pause between two looks at the folder. */
const lookMs = 5_000;

/** Small files that the agent writes and never deletes. Their content is kept in memory. */
const keptFiles = [
	"node-id",
	"raft-id",
	"acl-tokens.json",
	"cluster/identity.json",
	"serf/local.keyring",
	"serf/remote.keyring",
	// With the addresses of the other agents, an agent that joined them by hand finds them again after a restart.
	"serf/local.snapshot",
	"serf/remote.snapshot",
] as const;

/** Deleting or replacing any guarded file changes one of these. The snapshot is listed because it grows in place. */
const watchedPaths = [".", "cluster", "serf", "serf/local.snapshot", "raft", "services", "checks"];
/** Without such a change, only one look in this many reads the files. */
const looksPerReading = 12;

/** Returns whether a file has a service or check (see `agent/local/local-store.ts`). */
const isRegistration = (name: string) => /^[0-9a-f]{64}$/.test(name);

export interface GuardDependencies {
	readonly dir: string;
	readonly lock: Pick<DirectoryLock, "isHeld" | "renew">;
	readonly disk: Disk;
	/** Writes the log's files again if some are missing, and returns their names. */
	readonly restoreLog: () => Promise<readonly string[]>;
	/** Returns the number of registrations that must be on disk, or undefined while some of them are being stored or removed. */
	readonly registrationCount: () => number | undefined;
	readonly saveRegistrations: () => Promise<void>;
	/** Called when another agent uses the folder. This agent has to stop. */
	readonly onTaken: () => void;
	readonly clock: Clock;
	readonly logger: Logger;
}

/**
 * Looks regularly whether files of the data folder were deleted while the agent runs, and writes them again from memory. An agent does not
 * notice such a loss by itself, because the system keeps deleted files until they are closed, and after the next start everything would be lost.
 */
export function guardDir(deps: GuardDependencies): { readonly look: () => Promise<void>; readonly stop: () => void } {
	const { dir, lock, disk, clock, logger } = deps;
	const contents = new Map<string, Uint8Array>();
	let device: number | undefined;
	let lastError = "";
	/** Whether the last look found fewer files of registrations than there should be. */
	let wasMissing = false;
	let timer: Timer | undefined;
	let isStopped = false;
	let seen = { version: "", looks: 0 };

	/** Returns false if the folder's disk is not mounted. Its files are then not lost, and must not be written elsewhere. */
	async function isMounted(): Promise<boolean> {
		const found = await stat(dir).catch(() => undefined);
		// After the deletion of the folder, the one above it shows the file system.
		const now = found ?? (await stat(dirname(dir)));
		device ??= now.dev;
		if (device === now.dev) return true;
		logOnce(`the disk of ${dir} is not mounted any more. Mount it again, and restart this agent`);
		return false;
	}

	function logOnce(text: string): void {
		if (text !== lastError) logger.error(text);
		lastError = text;
	}

	async function restoreKept(): Promise<string[]> {
		const restored: string[] = [];
		for (const name of keptFiles) {
			const path = join(dir, name);
			const content = await disk.read(path);
			const known = contents.get(name);
			if (content !== undefined) contents.set(name, content);
			else if (known !== undefined) {
				await disk.makeDir(dirname(path));
				await disk.writeAtomic(path, known, 0o600);
				restored.push(name);
			}
		}
		return restored;
	}

	async function restoreRegistrations(): Promise<string[]> {
		const countBefore = deps.registrationCount();
		const lists = await Promise.all(["services", "checks"].map((name) => disk.list(join(dir, name))));
		const count = Math.min(countBefore ?? 0, deps.registrationCount() ?? 0);
		const isMissing = lists.flat().filter(isRegistration).length < count;
		// Registrations may have changed while the folders were listed, but hardly each time.
		const isLost = isMissing && wasMissing;
		wasMissing = isMissing;
		if (!isLost) return [];
		await deps.saveRegistrations();
		return ["services", "checks"];
	}

	async function look(): Promise<void> {
		try {
			if (!(await isMounted())) return;
			if (!(await lock.isHeld())) {
				await disk.makeDir(dir);
				await lock.renew();
			}
			const inLog = (await deps.restoreLog()).map((name) => `raft/${name}`);
			const restored = [...(await restoreKept()), ...inLog, ...(await restoreRegistrations())];
			if (restored.length > 0)
				logger.error(
					"files of the data directory were deleted while this agent runs. It has written them again from memory. To begin with an empty data directory, stop the agent before you delete the files",
					{ dir, files: restored.join(" ") },
				);
			lastError = "";
		} catch (error) {
			if (errorCode(error) === "DATA_FOLDER_IN_USE") {
				stop();
				logger.error(`another agent uses the data directory of this one, which stops now: ${errorMessage(error)}`);
				deps.onTaken();
			} else logOnce(`failed to look for deleted files in the data directory: ${errorMessage(error)}`);
		}
	}

	/** Reads the files twice after each change, because time stamps are coarse and lost registrations need a second look. */
	async function lookIfChanged(): Promise<void> {
		const results = await Promise.allSettled([
			lock.isHeld(),
			...watchedPaths.map(async (path) => (await stat(join(dir, path))).ctimeMs),
		]);
		const version = results.map((result) => (result.status === "fulfilled" ? result.value : "failed")).join();
		seen = { version, looks: version === seen.version ? seen.looks + 1 : 0 };

		if (seen.looks === 1 || seen.looks % looksPerReading === 0 || wasMissing || lastError !== "") await look();
	}

	function again(): void {
		void lookIfChanged().finally(() => {
			if (!isStopped) timer = afterAbout(lookMs, clock, again);
		});
	}

	function stop(): void {
		isStopped = true;
		timer?.cancel();
	}

	timer = clock.after(0, again);
	return { look, stop };
}
