import { mkdtempSync, readFileSync, rmdirSync, rmSync, unlinkSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { dirname, join } from "node:path";
import { DiscoError, errorCode, errorMessage } from "../../../lib/errors.ts";
import { makeDirs } from "../../../lib/node/index.ts";

/** The directory for the rendered configuration, claimed by this process so that no other `disco dev` uses it. */
export interface ClaimedDirectory {
	/** The directories to remove on exit, innermost first: the claimed one, and any parents that were created for it. */
	readonly removable: readonly string[];
	/** The balancer's data directory. It is a private temporary directory, because socket paths must be short. */
	readonly data: string;
	/** Removes the data directory, our files, and the `removable` directories that are then empty. */
	release(): void;
}

/**
 * Creates the directory for the rendered file and marks it as in use by this process.
 *
 * Errors: `FOLDER_UNUSABLE`, `FOLDER_IN_USE` (another `disco dev` renders into it).
 */
export function claimDirectory(dir: string): ClaimedDirectory {
	const pidFile = join(dir, "pid");
	let firstCreated: string | undefined;

	try {
		firstCreated = makeDirs(dir);
		const ownerPid = Number(readFileOr(pidFile, "0"));
		if (ownerPid > 0 && ownerPid !== process.pid && isRunning(ownerPid)) {
			throw new DiscoError(
				"FOLDER_IN_USE",
				`directory ${dir} is in use by another disco dev (process ID ${ownerPid}); stop that process, or use a different -folder`,
			);
		}
		writeFileSync(pidFile, `${process.pid}\n`);
	} catch (error) {
		if (error instanceof DiscoError) throw error;
		throw new DiscoError(
			"FOLDER_UNUSABLE",
			`cannot use directory ${dir}: ${errorMessage(error)}; use a different -folder`,
		);
	}

	const data = createDataDir(dir);
	const files = [join(dir, "haproxy.cfg"), pidFile];
	const removable = [dir, ...createdParents(dir, firstCreated)];

	return {
		removable,
		data,
		release() {
			rmSync(data, { recursive: true, force: true });
			for (const file of files) ignoreErrors(() => unlinkSync(file));
			// Remove only empty directories, because users may have put files there.
			for (const each of removable) ignoreErrors(() => rmdirSync(each));
		},
	};
}

/**
 * Creates the balancer's data directory in the system's temporary directory. If that fails, for example in a read-only
 * container, it is created in `fallback`.
 */
function createDataDir(fallback: string): string {
	try {
		// The directory will contain Unix sockets, so use /tmp if the configured path is too long or has special
		// characters.
		return mkdtempSync(join(/^[\w./-]{1,55}$/.test(tmpdir()) ? tmpdir() : "/tmp", "disco-dev-"));
	} catch {
		return mkdtempSync(join(fallback, "data-"));
	}
}

/** Returns the newly created parents of `dir`, up to and including the first one that was created. */
function createdParents(dir: string, firstCreated: string | undefined): string[] {
	const created: string[] = [];
	if (firstCreated === undefined) return created;
	for (let each = dir; each !== firstCreated && dirname(each) !== each; ) {
		each = dirname(each);
		created.push(each);
	}
	return created;
}

function readFileOr(path: string, fallback: string): string {
	try {
		return readFileSync(path, "utf8");
	} catch {
		return fallback;
	}
}

function isRunning(pid: number): boolean {
	try {
		// Signal 0 only tests whether the process exists. EPERM means that it exists, but belongs to another user.
		process.kill(pid, 0);
		return true;
	} catch (error) {
		return errorCode(error) === "EPERM";
	}
}

function ignoreErrors(work: () => void): void {
	try {
		work();
	} catch {
		// The file does not exist, or the directory is not empty.
	}
}
