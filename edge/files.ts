import { chownSync, closeSync, existsSync, mkdirSync, readFileSync, renameSync, rmSync, writeFileSync } from "node:fs";
import { writeFileAtomic } from "../lib/node/index.ts";
import { tryFlock } from "../lib/process/flock.ts";
import type { User } from "./child.ts";

export interface Lock {
	release(): void;
}

/** The operations on the volume that process 1 needs. Only their owner can read the new files and directories. */
export interface Files {
	exists(path: string): boolean;
	/** Returns the file's text, or an empty string if the file does not exist. */
	readOrEmpty(path: string): string;
	/** Writes a file without fsync. */
	write(path: string, text: string): void;
	/** Replaces a file, so that it has either its old or its new text after a crash. */
	writeAtomic(path: string, text: string): Promise<void>;
	rename(from: string, to: string): void;
	/** Does nothing if the file does not exist. */
	remove(path: string): void;
	makeDir(path: string, owner?: User): void;
	/** Takes an OS lock, which ends with this process. Returns undefined if the file system does not support locks. */
	tryLock(path: string): Promise<Lock | "taken" | undefined>;
}

export const nodeFiles: Files = {
	exists: existsSync,
	readOrEmpty: (path) => (existsSync(path) ? readFileSync(path, "utf8") : ""),
	write: (path, text) => writeFileSync(path, text, { mode: 0o600 }),
	writeAtomic: (path, text) => writeFileAtomic(path, text, { mode: 0o600 }),
	rename: renameSync,
	remove: (path) => rmSync(path, { force: true }),
	makeDir(path, owner) {
		mkdirSync(path, { recursive: true, mode: 0o700 });
		if (owner !== undefined) chownSync(path, owner.uid, owner.gid);
	},
	async tryLock(path) {
		const descriptor = await tryFlock(path);
		return typeof descriptor === "number" ? { release: () => closeSync(descriptor) } : descriptor;
	},
};
