import { closeSync, existsSync, fstatSync, readFileSync, statSync, unlinkSync } from "node:fs";
import { open, readFile, rename, unlink } from "node:fs/promises";
import { hostname } from "node:os";
import { join } from "node:path";
import { DiscoError, errorCode } from "../../lib/errors.ts";
import { tryFlock } from "../../lib/process/flock.ts";

interface LockHolder {
	readonly pid: number;
	/** The start time of the process, in kernel ticks. It distinguishes the process from a later one with the same ID. */
	readonly started: string;
	readonly host: string;
}

/** This process's lock on a data directory. */
export interface DirectoryLock {
	/**
	 * Returns false if the file `lock` was deleted, probably along with the whole directory. Fails with
	 * `DATA_FOLDER_IN_USE` if another agent has taken over the directory.
	 */
	isHeld(): Promise<boolean>;
	/**
	 * Locks the directory again after the file `lock` or the whole directory was deleted. The directory must exist. Fails
	 * with the same errors as `lockDir`.
	 */
	renew(): Promise<void>;
	/** Releases the lock. May be called several times. */
	release(): void;
}

/**
 * Locks a data directory, with two locks that complement each other:
 *
 * - The operating system's lock (flock) on the directory is released when its process exits. It works across all
 *   containers on a machine, even though their processes cannot see each other.
 * - The file `lock` identifies the process that holds it, and also works where the `flock` program is missing. A holder
 *   that is no longer running (kill -9, power cut) is detected by its process ID and start time, and its lock is taken
 *   over. The lock of a holder on another host is taken over too, because this agent cannot check whether that holder
 *   is still running.
 *
 * Fails with `DATA_FOLDER_IN_USE`, or with a file system error.
 */
export async function lockDir(path: string): Promise<DirectoryLock> {
	const file = join(path, "lock");
	let descriptor = await acquireSystemLock(path, file);
	const unlock = () => {
		if (descriptor !== undefined) closeSync(descriptor);
		descriptor = undefined;
	};

	let text: string;
	try {
		text = await createLockFile(path, file);
	} catch (error) {
		unlock();
		throw error;
	}

	return {
		async isHeld() {
			const found = await readFile(file, "utf8").catch(() => undefined);
			if (found === text) return true;
			if (found !== undefined) throw dirInUseError(path, parseHolder(found));
			return false;
		},
		async renew() {
			// Acquire a new flock only if the directory was replaced. The operating system would reject a second lock on the
			// same directory, even from the process that holds the first one.
			if (descriptor === undefined || !isSameDir(descriptor, path)) {
				const next = await acquireSystemLock(path, file);
				unlock();
				descriptor = next;
			}
			text = await createLockFile(path, file);
		},
		release() {
			releaseLock(file, text);
			unlock();
		},
	};
}

/** Returns whether an open descriptor still refers to the directory at this path. */
function isSameDir(descriptor: number, path: string): boolean {
	const open = fstatSync(descriptor);
	const current = statSync(path);
	return open.ino === current.ino && open.dev === current.dev;
}

/**
 * Locks the directory with flock. Returns the descriptor that holds the lock, or undefined if the system does not
 * support such locks.
 */
async function acquireSystemLock(path: string, file: string): Promise<number | undefined> {
	const lock = await tryFlock(path);
	if (lock !== "taken") return lock;
	throw dirInUseError(path, parseHolder(await readFile(file, "utf8").catch(() => "")));
}

function dirInUseError(path: string, holder: LockHolder | undefined): DiscoError {
	const hostSuffix = holder === undefined || holder.host === hostname() ? "" : ` on ${holder.host}`;
	const holderText = holder === undefined ? "another agent" : `the agent with process ID ${holder.pid}${hostSuffix}`;
	return new DiscoError(
		"DATA_FOLDER_IN_USE",
		`data directory ${path} is in use by ${holderText}; stop that agent, or use another directory (-data-dir)`,
	);
}

/** Creates the file `lock`, replacing a stale one, and returns its content. */
async function createLockFile(path: string, file: string): Promise<string> {
	const thisProcess: LockHolder = { pid: process.pid, started: processStat(process.pid).started, host: hostname() };
	const text = JSON.stringify(thisProcess);

	for (let attempt = 0; attempt < 3; attempt++) {
		try {
			const handle = await open(file, "wx", 0o600);
			await handle.writeFile(text);
			await handle.close();
			return text;
		} catch (error) {
			if (errorCode(error) !== "EEXIST") throw error;
		}

		const holder = parseHolder(await readFile(file, "utf8").catch(() => ""));
		if (holder !== undefined && isRunning(holder)) throw dirInUseError(path, holder);
		// Rename the file instead of removing it: if two agents find the stale lock, only one of them can rename it.
		const stale = `${file}.${process.pid}.stale`;
		await rename(file, stale).catch(() => undefined);
		await unlink(stale).catch(() => undefined);
	}

	throw new DiscoError(
		"DATA_FOLDER_IN_USE",
		`another agent is starting with the same data directory ${path}; stop one of the two`,
	);
}

function releaseLock(file: string, text: string): void {
	try {
		if (readFileSync(file, "utf8") === text) unlinkSync(file);
	} catch {
		// The file was deleted along with the directory, so there is nothing to release.
	}
}

function isRunning(holder: LockHolder): boolean {
	if (holder.pid === process.pid || !isSameMachine(holder)) return false;

	// Signal 0 only tests whether the process exists. EPERM means that it exists but belongs to another user.
	try {
		process.kill(holder.pid, 0);
	} catch (error) {
		if (errorCode(error) !== "EPERM") return false;
	}

	const { state, started } = processStat(holder.pid);
	// A zombie has exited, but its parent has not read its exit code yet.
	if (state === "Z" || state === "X") return false;
	// A different start time means that another process has reused the ID. If either time is unknown, assume that the
	// holder is running.
	return started === "" || holder.started === "" || started === holder.started;
}

/**
 * Returns whether the lock's holder ran on this machine, by comparing host names. Without /proc (on a Mac) it always
 * returns true, because a Mac gets its host name from the network, and that name may change while an agent is running.
 * Containers, which may share a directory, do have /proc, so they are still told apart.
 */
function isSameMachine(holder: LockHolder): boolean {
	return !existsSync("/proc/self/stat") || holder.host === hostname();
}

/**
 * Returns the state and start time of a process: fields 3 and 22 of /proc/PID/stat (see proc(5)). Without /proc, both
 * are empty, and a lock is valid as long as any process has its process ID.
 */
function processStat(pid: number): { readonly state: string; readonly started: string } {
	try {
		const stat = readFileSync(`/proc/${pid}/stat`, "utf8");
		// The second field, the name, is in parentheses and may contain spaces, so split after it. `fields[0]` is then
		// field 3.
		const fields = stat.slice(stat.lastIndexOf(")") + 2).split(" ");
		return { state: fields[0] ?? "", started: fields[19] ?? "" };
	} catch {
		return { state: "", started: "" };
	}
}

function parseHolder(text: string): LockHolder | undefined {
	try {
		const value = JSON.parse(text) as Partial<LockHolder> | null;
		if (typeof value?.pid !== "number") return undefined;
		return { pid: value.pid, started: value.started ?? "", host: value.host ?? "" };
	} catch {
		return undefined;
	}
}
