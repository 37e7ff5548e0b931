import { renameSync } from "node:fs";
import { open, rename, unlink } from "node:fs/promises";
import { basename, dirname, join } from "node:path";

/** A temporary file that is staged next to its destination, but has not replaced it yet. */
export interface StagedFile {
	/** The path of the temporary file, which holds the new content until `swap`. */
	readonly temporary: string;
	/**
	 * Replaces the destination atomically, and makes the change survive a crash. It is equivalent to `moveIntoPlace`
	 * followed by `settle`.
	 */
	swap(): Promise<void>;
	/**
	 * Renames the temporary file to the destination. This is synchronous, so that several files can be replaced almost
	 * simultaneously. The change survives a crash only after `settle`.
	 */
	moveIntoPlace(): void;
	// Syncs the directory, so that the rename survives a crash.
	settle(): Promise<void>;
	/** Removes the temporary file; the destination stays unchanged. */
	discard(): Promise<void>;
}

export interface AtomicWriteOptions {
	/** The exact mode; the umask does not apply. */
	readonly mode: number;
	readonly owner?: { readonly uid: number; readonly gid: number };
}

/**
 * Returns a path next to `path`, of the form `.NAME.HEX.tmp`. The first eight hex digits are the writer's process ID,
 * so that files left by a killed process can be recognized. The rest come from `Math.random`, because loading
 * `node:crypto` would add 15 ms to a short run. A predictable name is harmless, because the file is created exclusively
 * and an existing one is never opened.
 */
export function temporaryPath(path: string): string {
	const hex = (number: number, digits: number) => number.toString(16).padStart(digits, "0");
	const unique = `${hex(process.pid, 8)}${hex(Math.floor(Math.random() * 2 ** 48), 12)}`;
	return join(dirname(path), `.${basename(path)}.${unique}.tmp`);
}

/**
 * Checks whether `file` is a temporary file whose writer is no longer running. If so, returns the name of the file that
 * it was meant to replace; otherwise returns undefined.
 */
export function abandonedFileTarget(file: string): string | undefined {
	const [, name, pid] = /^\.(.+)\.([0-9a-f]{8})[0-9a-f]{12}\.tmp$/s.exec(file) ?? [];
	if (name === undefined || pid === undefined || isAlive(Number.parseInt(pid, 16))) return undefined;
	return name;
}

function isAlive(pid: number): boolean {
	try {
		// Signal 0 only checks whether the process exists.
		process.kill(pid, 0);
		return true;
	} catch (error) {
		// EPERM means that it exists, but belongs to another user.
		return (error as NodeJS.ErrnoException).code === "EPERM";
	}
}

/**
 * Writes and syncs a temporary file (`.NAME.HEX.tmp`) in the same directory as `path`, so that it can be checked before
 * it replaces `path`. The directory must exist. If a step fails, it throws Node's error and leaves no file behind.
 */
export async function stageFile(
	path: string,
	content: string | Uint8Array,
	options: AtomicWriteOptions,
): Promise<StagedFile> {
	const dir = dirname(path);
	const temporary = temporaryPath(path);
	const discard = () => unlink(temporary).catch(() => undefined);

	try {
		const file = await open(temporary, "wx", 0o600);
		try {
			await file.writeFile(content);
			if (options.owner !== undefined) await file.chown(options.owner.uid, options.owner.gid);
			// Changing the owner clears the setuid and setgid bits, so set the mode afterwards.
			await file.chmod(options.mode);
			await file.sync();
		} finally {
			await file.close();
		}
	} catch (error) {
		await discard();
		throw error;
	}

	const settle = () => syncDir(dir);
	return {
		temporary,
		discard,
		moveIntoPlace: () => renameSync(temporary, path),
		settle,
		async swap() {
			try {
				await rename(temporary, path);
			} catch (error) {
				await discard();
				throw error;
			}
			await settle();
		},
	};
}

/**
 * Replaces `path` atomically: writes and syncs a temporary file in the same directory, renames it, and syncs the
 * directory. After a crash, the file has either the complete old or the complete new content; at worst, a
 * `.NAME.HEX.tmp` file remains.
 *
 * The directory must exist. If a step fails, it throws Node's error and leaves the old file unchanged.
 */
export async function writeFileAtomic(
	path: string,
	content: string | Uint8Array,
	options: AtomicWriteOptions,
): Promise<void> {
	const staged = await stageFile(path, content, options);
	await staged.swap();
}

/**
 * Makes a rename or removal in `dir` survive a crash. Windows cannot sync directories, but NTFS keeps renames in its
 * journal.
 */
export async function syncDir(dir: string): Promise<void> {
	if (process.platform === "win32") return;
	const handle = await open(dir, "r");
	try {
		await handle.sync();
	} finally {
		await handle.close();
	}
}
