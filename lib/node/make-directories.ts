import { mkdirSync, statSync } from "node:fs";
import { dirname } from "node:path";

/**
 * Creates a directory and its missing parents, and leaves existing directories unchanged. Returns the first directory
 * that it created, or undefined if all of them existed. Throws the same errors as `mkdir`.
 *
 * Node's `recursive` option is not used, because it loops forever if a directory cannot be created even though its
 * parent exists (for example under `/proc`).
 */
export function makeDirs(dir: string, mode = 0o777): string | undefined {
	const parent = dirname(dir);
	const isParentMissing = parent !== dir && statSync(parent, { throwIfNoEntry: false }) === undefined;
	const firstCreated = isParentMissing ? makeDirs(parent, mode) : undefined;

	try {
		mkdirSync(dir, { mode });
		return firstCreated ?? dir;
	} catch (error) {
		if (statSync(dir, { throwIfNoEntry: false })?.isDirectory() === true) return firstCreated;
		throw error;
	}
}
