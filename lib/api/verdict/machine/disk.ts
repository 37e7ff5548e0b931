import { access, constants, stat, statfs } from "node:fs/promises";

/** The data folder, as this process sees it. It is unknown if the agent runs on another machine. */
export interface DiskFact {
	readonly folder: string;
	readonly freeBytes: number;
	/** Number of files that can still be created; undefined if the file system does not count them. */
	readonly freeFiles: number | undefined;
	readonly isWritable: boolean;
	/** Permission bits. */
	readonly mode: number;
}

export async function diskOf(folder: string): Promise<DiskFact | undefined> {
	try {
		const { bavail, bsize, files, ffree } = await statfs(folder);
		const { mode } = await stat(folder);
		return {
			folder,
			freeBytes: bavail * bsize,
			freeFiles: files === 0 ? undefined : ffree,
			isWritable: await canWrite(folder),
			mode: mode & 0o777,
		};
	} catch {
		return undefined;
	}
}

async function canWrite(folder: string): Promise<boolean> {
	try {
		await access(folder, constants.W_OK);
		return true;
	} catch {
		return false;
	}
}
