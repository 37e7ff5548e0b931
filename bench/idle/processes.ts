import { readdirSync, readFileSync } from "node:fs";
import { errorCode } from "../../lib/errors.ts";

export interface ProcessSample {
	readonly pid: number;
	readonly parent: number;
	readonly command: string;
	/** Includes its children that have exited, such as runc and health checks. */
	readonly cpuMs: number;
}

const msPerTick = 10;

export function sampleProcesses(): readonly ProcessSample[] {
	const pids = readdirSync("/proc").map(Number).filter(Number.isInteger);

	return pids.flatMap((pid) => {
		const stat = readProcessFile(pid, "stat");
		if (stat === "") return [];

		const fields = stat.replace(/^.*\) /s, "").split(" ");
		const ticks = fields.slice(11, 15).reduce((sum, field) => sum + Number(field), 0);
		return { pid, parent: Number(fields[1]), command: readProcessFile(pid, "cmdline"), cpuMs: ticks * msPerTick };
	});
}

/** Returns the processes that match, and all their descendants. */
export function processTrees(
	all: readonly ProcessSample[],
	isRoot: (sample: ProcessSample) => boolean,
): readonly ProcessSample[] {
	const found = new Set(all.filter(isRoot));
	for (const { pid } of found) for (const sample of all) if (sample.parent === pid) found.add(sample);
	return [...found];
}

/** Returns the memory in MB, with shared pages divided among their users. */
export function pssMb({ pid }: { readonly pid?: number | undefined }): number {
	const kilobytes = /^Pss: +(\d+)/m.exec(readProcessFile(pid, "smaps_rollup"))?.[1] ?? 0;
	return (Number(kilobytes) * 1024) / 1e6;
}

/** Returns an empty string if the process has exited. */
function readProcessFile(pid: number | undefined, name: string): string {
	try {
		return readFileSync(`/proc/${pid}/${name}`, "utf8");
	} catch (error) {
		if (errorCode(error) === "ENOENT" || errorCode(error) === "ESRCH") return "";
		throw error;
	}
}
