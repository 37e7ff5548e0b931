import { appendFile, stat, utimes } from "node:fs/promises";
import { join } from "node:path";
import { errorCode } from "../../lib/errors.ts";

/**
 * The date of this empty file says when the server last knew a leader. A date cannot be torn, and needs no sync,
 * because an older one only lengthens the time that the history shows as unknown.
 */
const fileName = "last-contact";

/** Returns the stored time in milliseconds since the Unix epoch, or undefined if there is none. */
export async function readLastContact(dir: string): Promise<number | undefined> {
	try {
		return Math.round((await stat(join(dir, fileName))).mtimeMs);
	} catch (error) {
		if (errorCode(error) === "ENOENT") return undefined;
		throw error;
	}
}

export async function writeLastContact(dir: string, atMs: number): Promise<void> {
	const path = join(dir, fileName);
	await appendFile(path, "", { mode: 0o600 });
	await utimes(path, new Date(atMs), new Date(atMs));
}
