import { readFileSync } from "node:fs";
import { readdir, readFile } from "node:fs/promises";
import { hostname } from "node:os";
import { join } from "node:path";
import { isObject, parseFirstJson } from "../../lib/json/index.ts";

/** The agent's process, if it runs on this machine and this user may inspect it. */
export interface ProcessFact {
	readonly pid: number;
	readonly openFiles: number;
	readonly openFilesMax: number;
}

/**
 * Inspects the process that has locked a data directory. Returns undefined if the agent runs on another machine or has
 * no data directory.
 */
export async function inspectProcess(dataDir: string): Promise<ProcessFact | undefined> {
	try {
		// The lock file records the host and PID of the agent that holds it.
		const holder = parseFirstJson(await readFile(join(dataDir, "lock"), "utf8"));
		if (!isObject(holder) || holder.get("host") !== hostname()) return undefined;

		return await inspectPid(Number(holder.get("pid")));
	} catch {
		// The directory belongs to another machine or user.
		return undefined;
	}
}

/** Inspects a process of this machine. Returns undefined if it belongs to another user, or the system has no /proc. */
export async function inspectPid(pid: number): Promise<ProcessFact | undefined> {
	try {
		// This file is small and not on a disk. Reading it asynchronously would wake the process five times.
		const limits = readFileSync(`/proc/${pid}/limits`, "utf8");
		const [, softLimit] = /^Max open files\s+(\d+|unlimited)/m.exec(limits) ?? [];
		if (softLimit === undefined) return undefined;

		return {
			pid,
			openFiles: (await readdir(`/proc/${pid}/fd`)).length,
			openFilesMax: softLimit === "unlimited" ? Number.POSITIVE_INFINITY : Number(softLimit),
		};
	} catch {
		return undefined;
	}
}
