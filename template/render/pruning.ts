import { createHash } from "node:crypto";
import { readFile, unlink } from "node:fs/promises";
import { join, resolve, sep } from "node:path";
import { DiscoError, errorCode, errorMessage } from "../../lib/errors.ts";
import { makeDirs, writeFileAtomic } from "../../lib/node/index.ts";
import { fixedDir } from "./for-each.ts";

/** Records on disk which files a `for_each` template has written, because only those files may be removed. */
export interface Ownership {
	/** Records these files as owned. Call it before writing them, so that they stay owned even after a crash. */
	claim(destinations: readonly string[]): Promise<void>;
	/** Removes owned files that are not in `destinations`, and returns their paths. */
	prune(destinations: readonly string[]): Promise<readonly string[]>;
	/** Returns the owned files that `prune` would remove. */
	findObsolete(destinations: readonly string[]): Promise<readonly string[]>;
}

/**
 * Opens the record of the files that one template owns. The record is the file `.disco-template-HASH.json`, in the
 * directory that contains all files of the destination `pattern`. HASH is derived from the pattern, so that several
 * templates can share a directory.
 *
 * If the template overwrites a file that already existed, that file becomes owned too. Error: `DESTINATION_UNWRITABLE`.
 */
export function createOwnership(pattern: string): Ownership {
	const dir = resolve(fixedDir(pattern));
	const hash = createHash("sha256").update(pattern).digest("hex").slice(0, 12);
	const recordPath = join(dir, `.disco-template-${hash}.json`);
	let cached: ReadonlySet<string> | undefined;

	async function loadOwnedPaths(): Promise<ReadonlySet<string>> {
		// A record that was copied with its directory lists the files of the original.
		cached ??= new Set((await readRecord(recordPath)).filter((path) => path.startsWith(join(dir, sep))));
		return cached;
	}

	async function store(paths: ReadonlySet<string>): Promise<void> {
		const before = await loadOwnedPaths();
		if (paths.size === before.size && [...paths].every((path) => before.has(path))) return;

		try {
			makeDirs(dir);
			await writeFileAtomic(recordPath, `${JSON.stringify([...paths].sort(), null, "\t")}\n`, { mode: 0o644 });
		} catch (error) {
			throw new DiscoError("DESTINATION_UNWRITABLE", `cannot write ${recordPath}: ${errorMessage(error)}`, {
				cause: error,
			});
		}

		cached = paths;
	}

	async function findObsolete(destinations: readonly string[]): Promise<readonly string[]> {
		const currentPaths = new Set(destinations.map((destination) => resolve(destination)));
		return [...(await loadOwnedPaths())].filter((path) => !currentPaths.has(path));
	}

	return {
		findObsolete,
		async claim(destinations) {
			await store(new Set([...(await loadOwnedPaths()), ...destinations.map((destination) => resolve(destination))]));
		},
		async prune(destinations) {
			const obsolete = await findObsolete(destinations);
			for (const path of obsolete) {
				await unlink(path).catch((error: unknown) => {
					// A file is recorded before it is written, so the record may list a file that could never be created.
					if (["ENOENT", "ENOTDIR", "ENAMETOOLONG"].includes(errorCode(error) ?? "")) return;
					throw new DiscoError("DESTINATION_UNWRITABLE", `cannot remove ${path}: ${errorMessage(error)}`);
				});
			}

			await store(new Set(destinations.map((destination) => resolve(destination))));
			return obsolete;
		},
	};
}

async function readRecord(recordPath: string): Promise<readonly string[]> {
	let text: string;
	try {
		text = await readFile(recordPath, "utf8");
	} catch (error) {
		if (errorCode(error) === "ENOENT" || errorCode(error) === "ENOTDIR") return [];
		throw new DiscoError("DESTINATION_UNWRITABLE", `cannot read ${recordPath}: ${errorMessage(error)}`, {
			cause: error,
		});
	}

	try {
		const paths: unknown = JSON.parse(text);
		if (Array.isArray(paths) && paths.every((path) => typeof path === "string")) return paths;
	} catch {
		// Invalid JSON results in the same error as JSON of the wrong shape, which is thrown below.
	}
	throw new DiscoError("DESTINATION_UNWRITABLE", `${recordPath} is not a list of files; delete it to start a new list`);
}
