import { access, constants, stat, statfs } from "node:fs/promises";

/** The free space and permissions of the agent's data directory. They can be read only on the agent's own machine. */
export interface DiskFact {
	readonly dir: string;
	readonly freeBytes: number;
	/** Number of files that can still be created; undefined if the file system does not count them. */
	readonly freeFiles: number | undefined;
	readonly isWritable: boolean;
	/** Permission bits. */
	readonly mode: number;
}

/** Inspects a directory and its file system. Returns undefined if the directory does not exist or cannot be read. */
export async function inspectDisk(dir: string): Promise<DiskFact | undefined> {
	try {
		const { bavail, bsize, files, ffree } = await statfs(dir);
		const { mode } = await stat(dir);

		return {
			dir,
			freeBytes: bavail * bsize,
			freeFiles: files === 0 ? undefined : ffree,
			isWritable: await canWrite(dir),
			mode: mode & 0o777,
		};
	} catch {
		return undefined;
	}
}

async function canWrite(dir: string): Promise<boolean> {
	try {
		await access(dir, constants.W_OK);
		return true;
	} catch {
		return false;
	}
}
