import { execFileSync } from "node:child_process";
import { readFileSync } from "node:fs";

/** The CPU cores that the measured program may use, and those for everything else. Both are lists for `taskset -c`. */
export interface Cores {
	readonly count: number;
	readonly measured: string;
	readonly others: string;
}

/** Returns the cores that this process may use. */
export function allowedCores(): readonly number[] {
	const list = /^Cpus_allowed_list:\s+(\S+)$/m.exec(readFileSync("/proc/self/status", "utf8"))?.[1] ?? "0";
	return parseCoreList(list);
}

/** Parses a list like `0-2,5`. */
export function parseCoreList(list: string): readonly number[] {
	return list.split(",").flatMap((part) => {
		const [first = 0, last = first] = part.split("-").map(Number);
		return Array.from({ length: last - first + 1 }, (_, at) => first + at);
	});
}

/**
 * Returns the settings to measure: 1 core, 2 cores, and all cores. The load generators use the remaining cores. If none
 * are left, they share the cores of the measured program.
 */
export function coreSettings(allowed: readonly number[]): readonly Cores[] {
	const counts = [...new Set([1, 2, allowed.length])].filter((count) => count <= allowed.length);
	return counts.map((count) => {
		const others = count < allowed.length ? allowed.slice(count) : allowed;
		return { count, measured: allowed.slice(0, count).join(","), others: others.join(",") };
	});
}

/** Pins this process, and the programs that it starts later, to these cores. */
export function pinToCores(list: string): void {
	execFileSync("taskset", ["-a", "-p", "-c", list, String(process.pid)], { stdio: ["ignore", "ignore", "inherit"] });
}
