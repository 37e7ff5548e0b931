import { mkdirSync, statSync } from "node:fs";
import { dirname } from "node:path";

/**
 * Creates a folder and its missing parents; existing folders are not changed. Returns the first folder that was created, or
 * undefined if all existed. Errors are those of `mkdir`.
 *
 * Node's `recursive` option is not used, because it loops forever if a folder cannot be created although its parent exists (below
 * `/proc`).
 */
export function makeDirs(dir: string, mode = 0o777): string | undefined {
	const parent = dirname(dir);
	const isMissing = parent !== dir && statSync(parent, { throwIfNoEntry: false }) === undefined;
	const first = isMissing ? makeDirs(parent, mode) : undefined;
	try {
		mkdirSync(dir, { mode });
		return first ?? dir;
	} catch (error) {
		if (statSync(dir, { throwIfNoEntry: false })?.isDirectory() === true) return first;
		throw error;
	}
}
