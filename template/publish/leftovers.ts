import { readdir, unlink } from "node:fs/promises";
import { basename, dirname, join, resolve } from "node:path";
import { abandonedFileTarget } from "../../lib/node/index.ts";

/** Removes temporary files that a killed process has left next to the destinations. */
export interface Leftovers {
	/**
	 * Removes a destination's temporary files if the process that wrote them is no longer running. Each directory is
	 * scanned only once.
	 */
	remove(destination: string): Promise<void>;
}

/** Creates the object that removes leftover files. A program needs only one. */
export function createLeftovers(onRemoved: (path: string) => void): Leftovers {
	/** The leftover temporary files in each directory, grouped by the name of their destination. */
	const dirs = new Map<string, Promise<Map<string, string[]>>>();

	return {
		async remove(destination) {
			if (destination === "") return;

			const dir = dirname(resolve(destination));
			let found = dirs.get(dir);
			if (found === undefined) {
				found = temporaryFiles(dir);
				dirs.set(dir, found);
			}

			const files = await found;
			const name = basename(destination);
			for (const path of files.get(name) ?? []) {
				await unlink(path).then(
					() => onRemoved(path),
					() => undefined,
				);
			}
			files.delete(name);
		},
	};
}

/**
 * Lists the leftover temporary files in a directory, grouped by the name of their destination. An unreadable directory
 * counts as empty, because it may not exist yet.
 */
async function temporaryFiles(dir: string): Promise<Map<string, string[]>> {
	const found = new Map<string, string[]>();
	for (const file of await readdir(dir).catch(() => [])) {
		const name = abandonedFileTarget(file);
		if (name !== undefined) found.set(name, [...(found.get(name) ?? []), join(dir, file)]);
	}
	return found;
}
