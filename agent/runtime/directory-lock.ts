import { closeSync, existsSync, fstatSync, readFileSync, statSync, unlinkSync } from "node:fs";
import { open, readFile, rename, unlink } from "node:fs/promises";
import { hostname } from "node:os";
import { join } from "node:path";
import { DiscoError, errorCode } from "../../lib/errors.ts";
import { tryFlock } from "../../lib/process/flock.ts";

interface LockHolder {
	readonly pid: number;
	/** Start time of the process in the kernel's ticks. It distinguishes the process from a later one with the same ID. */
	readonly started: string;
	readonly host: string;
}

/** The lock on a data folder that this process holds. */
export interface DirectoryLock {
	/**
	 * Returns false if the file `lock` was deleted, probably with the whole folder. Fails with `DATA_FOLDER_IN_USE` if another agent has taken
	 * the folder over.
	 */
	isHeld(): Promise<boolean>;
	/** Locks the folder again after the file `lock` or the whole folder was deleted. The folder must exist. Fails like `lockDir`. */
	renew(): Promise<void>;
	/** May be called several times. */
	release(): void;
}

/**
 * Locks a data folder. Two locks complete each other:
 *
 * - The system's lock (flock) on the folder ends with the process that holds it, and is valid for all containers of a machine, in which
 *   processes cannot see each other.
 * - The file `lock` names the process that holds it. It also works where the program `flock` is missing. A holder that no longer runs
 *   (kill -9, power cut) is recognised by its process ID and start time, and its lock is taken over. So is the lock of a holder on another
 *   host, because this agent cannot check whether it still runs.
 *
 * Fails with `DATA_FOLDER_IN_USE`, or with the error of the file system.
 */
export async function lockDir(path: string): Promise<DirectoryLock> {
	const file = join(path, "lock");
	let descriptor = await systemLock(path, file);
	const unlock = () => {
		if (descriptor !== undefined) closeSync(descriptor);
		descriptor = undefined;
	};
	let text: string;
	try {
		text = await takeFile(path, file);
	} catch (error) {
		unlock();
		throw error;
	}
	return {
		async isHeld() {
			const found = await readFile(file, "utf8").catch(() => undefined);
			if (found === text) return true;
			if (found !== undefined) throw inUse(path, parseHolder(found));
			return false;
		},
		async renew() {
			// The system would refuse a second lock on the same folder, even to the process that has the first one.
			if (descriptor === undefined || !isDir(descriptor, path)) {
				const next = await systemLock(path, file);
				unlock();
				descriptor = next;
			}
			text = await takeFile(path, file);
		},
		release() {
			releaseLock(file, text);
			unlock();
		},
	};
}

/** Returns whether an open folder is the one at this path. */
function isDir(descriptor: number, path: string): boolean {
	const open = fstatSync(descriptor);
	const now = statSync(path);
	return open.ino === now.ino && open.dev === now.dev;
}

/** Returns the descriptor that holds the system's lock on the folder, or undefined if the system has no such locks. */
async function systemLock(path: string, file: string): Promise<number | undefined> {
	const lock = await tryFlock(path);
	if (lock !== "taken") return lock;
	throw inUse(path, parseHolder(await readFile(file, "utf8").catch(() => "")));
}

function inUse(path: string, holder: LockHolder | undefined): DiscoError {
	const where = holder === undefined || holder.host === hostname() ? "" : ` on ${holder.host}`;
	const who = holder === undefined ? "another agent" : `the agent with process id ${holder.pid}${where}`;
	return new DiscoError(
		"DATA_FOLDER_IN_USE",
		`data directory ${path} is in use by ${who}; stop that agent, or use another directory (-data-dir)`,
	);
}

/** Creates the file `lock`, and returns its content. */
async function takeFile(path: string, file: string): Promise<string> {
	const mine: LockHolder = { pid: process.pid, started: processStat(process.pid).started, host: hostname() };
	const text = JSON.stringify(mine);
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
		if (holder !== undefined && isRunning(holder)) throw inUse(path, holder);
		// Rename the file instead of removing it: if two agents find the stale lock, only one of them can rename it.
		const stale = `${file}.${process.pid}.stale`;
		await rename(file, stale).catch(() => undefined);
		await unlink(stale).catch(() => undefined);
	}
	throw new DiscoError(
		"DATA_FOLDER_IN_USE",
		`data directory ${path}: another agent is starting with it; stop one of them`,
	);
}

function releaseLock(file: string, text: string): void {
	try {
		if (readFileSync(file, "utf8") === text) unlinkSync(file);
	} catch {
		// The file was deleted with the folder, so no lock is left.
	}
}

function isRunning(holder: LockHolder): boolean {
	if (holder.pid === process.pid || !isSameMachine(holder)) return false;
	try {
		process.kill(holder.pid, 0);
	} catch (error) {
		if (errorCode(error) !== "EPERM") return false;
	}
	const { state, started } = processStat(holder.pid);
	// A zombie has ended, but its parent has not read its exit code yet.
	if (state === "Z" || state === "X") return false;
	return started === "" || holder.started === "" || started === holder.started;
}

/**
 * Returns whether a lock's process ID belongs to this machine. Without /proc (on a Mac) it always assumes so, because a Mac gets its host
 * name from the network, and the name may change while an agent runs. Containers, which may share a folder, have /proc.
 */
function isSameMachine(holder: LockHolder): boolean {
	return !existsSync("/proc/self/stat") || holder.host === hostname();
}

/**
 * Returns fields 3 and 22 of /proc/PID/stat (proc(5)). They are empty without /proc; a lock is then valid as long as any process has its
 * process ID.
 */
function processStat(pid: number): { readonly state: string; readonly started: string } {
	try {
		const stat = readFileSync(`/proc/${pid}/stat`, "utf8");
		// The second field, the name, is in parentheses and may contain spaces.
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
