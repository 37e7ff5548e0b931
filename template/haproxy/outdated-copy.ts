import { statSync } from "node:fs";
import { isAbsolute } from "node:path";
import { errorCode } from "../../lib/errors.ts";
import { readProcFile } from "../../lib/process/process-table.ts";
import { extractStructure } from "./section.ts";

/** The times of files lag behind the clock by less than this. */
const coarseMs = 50;

/** Notices an HAProxy that loads a copy of the generated file which nothing updates, so that a reload has no effect. */
export class OutdatedCopy {
	readonly #readFile: (path: string) => string | undefined;
	#writtenAtMs: number | undefined;
	#verdict: { readonly pid: number; readonly path: string | undefined } | undefined;

	constructor(readFile: (path: string) => string | undefined) {
		this.#readFile = readFile;
	}

	/** Records that the file has got a new structure since this time. */
	expectAfter(atMs: number): void {
		this.#writtenAtMs = atMs - coarseMs;
	}

	/**
	 * Returns the only file of this process if it is older than the structure, and has another one. A command that copies
	 * or converts the generated file makes that file newer. Each process is judged once.
	 */
	find(pid: number, structure: string): string | undefined {
		if (this.#writtenAtMs === undefined) return undefined;
		if (this.#verdict?.pid === pid) return this.#verdict.path;

		const path = findOnlyFile(pid);
		const text = path !== undefined && isOlder(path, this.#writtenAtMs) ? this.#readFile(path) : undefined;
		this.#verdict = { pid, path: text !== undefined && extractStructure(text) !== structure ? path : undefined };
		return this.#verdict.path;
	}
}

/** The name is checked because the ID may be from another PID namespace. */
function findOnlyFile(pid: number): string | undefined {
	if (!readProcFile(pid, "comm").includes("haproxy")) return undefined;

	const words = readProcFile(pid, "cmdline").split("\0");
	const [path = "", ...others] = words.filter((_, at) => words[at - 1] === "-f");
	return isAbsolute(path) && others.length === 0 && !words.includes("--") ? path : undefined;
}

function isOlder(path: string, atMs: number): boolean {
	try {
		return statSync(path).ctimeMs < atMs;
	} catch (error) {
		// The file of another user or container says nothing.
		if (errorCode(error) === undefined) throw error;
		return false;
	}
}
