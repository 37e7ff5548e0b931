import { hash } from "node:crypto";
import { readdirSync, statSync } from "node:fs";
import { join } from "node:path";
import { DiscoError, errorMessage } from "../../lib/errors.ts";

/**
 * A partial is a file with a user's additions to the built-in template. The template includes these three by itself, so
 * `ROUTE_USE` cannot refer to them.
 */
const automaticPartials = new Set(["global", "frontend", "backend"]);
const filesMax = 10_000;

/** The state of the `-partials` directory. */
export interface PartialDirectory {
	/** The names of its files, excluding those in subdirectories. */
	readonly files: readonly string[];
	/** Changes whenever any file below the directory changes, because partials may refer to any of them. */
	readonly checksum: string;
}

/** Lists the partials directory, and computes its checksum. Error: `CONFIG_UNREADABLE`. */
export function readPartialDir(dir: string | undefined): PartialDirectory {
	if (dir === undefined) return { files: [], checksum: "" };
	try {
		const fingerprints: string[] = [];
		collectFingerprints(dir, fingerprints);
		return { files: listVisible(dir), checksum: hash("sha256", fingerprints.join("\n"), "hex").slice(0, 16) };
	} catch (error) {
		throw new DiscoError("CONFIG_UNREADABLE", `partials: ${errorMessage(error)}`, { cause: error });
	}
}

/**
 * Appends a line for each entry below `dir`. A file's line includes its size and times, so it changes with the file.
 */
function collectFingerprints(dir: string, fingerprints: string[]): void {
	for (const name of listVisible(dir)) {
		const path = join(dir, name);
		const stats = statSync(path, { throwIfNoEntry: false });
		if (fingerprints.length === filesMax) throw new Error(`the directory has more than ${filesMax} files`);
		fingerprints.push(stats?.isFile() ? `${path} ${stats.size} ${stats.mtimeMs} ${stats.ctimeMs}` : path);
		if (stats?.isDirectory()) collectFingerprints(path, fingerprints);
	}
}

/** Skips hidden files, which belong to editors and git. */
function listVisible(dir: string): readonly string[] {
	return readdirSync(dir)
		.filter((name) => !name.startsWith("."))
		.sort();
}

/** Returns the partial names that are valid in `ROUTE_USE`. */
export function usablePartials(files: readonly string[]): ReadonlySet<string> {
	const names = files.flatMap((file) => /^(.+)\.tpl$/.exec(file)?.[1] ?? []);
	return new Set(names.filter((name) => !automaticPartials.has(name)));
}
