import { access, constants, stat, statfs } from "node:fs/promises";

/** The state of the data directory, as this process sees it. It is unknown if the agent runs on another machine. */
export interface DiskFact {
	readonly dir: string;
	readonly freeBytes: number;
	/** Number of files that can still be created; undefined if the file system does not count them. */
	readonly freeFiles: number | undefined;
	readonly isWritable: boolean;
	/** Permission bits. */
	readonly mode: number;
}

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
