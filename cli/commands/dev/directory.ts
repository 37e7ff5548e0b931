import { mkdtempSync, readFileSync, rmdirSync, rmSync, unlinkSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { dirname, join } from "node:path";
import { DiscoError, errorCode, errorMessage } from "../../../lib/errors.ts";
import { makeDirs } from "../../../lib/node/index.ts";

/**
 * A folder that this process uses. `removable` lists the folders to remove at the end: this one and the parents that were created for it,
 * innermost first.
 */
export interface TakenDirectory {
	readonly removable: readonly string[];
	/** The balancer's data folder. It is a private temporary one, because the paths of its sockets must be short. */
	readonly data: string;
	release(): void;
}

/**
 * Creates the folder for the rendered file and marks it as used by this process.
 *
 * Errors: `FOLDER_UNUSABLE`, `FOLDER_IN_USE` (another `disco dev` renders into it).
 */
export function takeDir(dir: string): TakenDirectory {
	const mark = join(dir, "pid");
	let first: string | undefined;
	try {
		first = makeDirs(dir);
		const holder = Number(readOr(mark, "0"));
		if (holder > 0 && holder !== process.pid && isRunning(holder)) {
			throw new DiscoError(
				"FOLDER_IN_USE",
				`folder ${dir} is used by another disco dev (process id ${holder}); stop it, or give another -folder`,
			);
		}
		writeFileSync(mark, `${process.pid}\n`);
	} catch (error) {
		if (error instanceof DiscoError) throw error;
		throw new DiscoError(
			"FOLDER_UNUSABLE",
			`folder ${dir} cannot be used: ${errorMessage(error)}; give another -folder`,
		);
	}
	const data = dataDir(dir);
	const files = [join(dir, "haproxy.cfg"), mark];
	const removable = [dir, ...madeAbove(dir, first)];
	return {
		removable,
		data,
		release() {
			rmSync(data, { recursive: true, force: true });
			for (const file of files) ignoring(() => unlinkSync(file));
			// Remove only empty folders, because users may have put files there.
			for (const each of removable) ignoring(() => rmdirSync(each));
		},
	};
}

/** Creates a temporary folder. Uses `fallback` as its parent if that is impossible, for example in a read-only container. */
function dataDir(fallback: string): string {
	try {
		return mkdtempSync(join(/^[\w./-]{1,55}$/.test(tmpdir()) ? tmpdir() : "/tmp", "disco-dev-"));
	} catch {
		return mkdtempSync(join(fallback, "data-"));
	}
}

/** Returns the parents of the folder that were created, up to the first one. */
function madeAbove(dir: string, first: string | undefined): string[] {
	const made: string[] = [];
	if (first === undefined) return made;
	for (let each = dir; each !== first && dirname(each) !== each; ) {
		each = dirname(each);
		made.push(each);
	}
	return made;
}

function readOr(path: string, otherwise: string): string {
	try {
		return readFileSync(path, "utf8");
	} catch {
		return otherwise;
	}
}

function isRunning(pid: number): boolean {
	try {
		process.kill(pid, 0);
		return true;
	} catch (error) {
		return errorCode(error) === "EPERM";
	}
}

function ignoring(work: () => void): void {
	try {
		work();
	} catch {
		// The file does not exist, or the folder is not empty.
	}
}
