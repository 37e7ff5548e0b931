import { readdirSync, readFileSync, readlinkSync } from "node:fs";
import { constants } from "node:os";

/** A process as Linux describes it in `/proc/PID/stat`. */
export interface ProcessInfo {
	readonly pid: number;
	/** Identifies the process even if the system reuses its PID. */
	readonly id: string;
	/** The PID of the parent. */
	readonly parent: number;
	/** The ID of the process group. */
	readonly group: number;
	/** The start time, in clock ticks since boot. */
	readonly startTicks: number;
	/** False for a zombie. In a container without an init process, zombies remain until the container stops. */
	readonly isAlive: boolean;
	/** The name of the program. Worker processes that it forks have the same name. */
	readonly name: string;
	/** The signals that the process blocks, ignores and has a handler for. Each mask has one bit per signal. */
	readonly blockedMask: number;
	readonly ignoredMask: number;
	readonly caughtMask: number;
}

/** Returns whether `/proc` exists and describes our own PID namespace. */
export function hasProcessTable(): boolean {
	return readProcFile("self", "stat").startsWith(`${process.pid} `);
}

/** Returns all live processes. Requires `hasProcessTable()` to be true. */
export function listProcesses(): readonly ProcessInfo[] {
	const pids = readdirSync("/proc").filter((name) => /^\d+$/.test(name));
	return pids.flatMap((pid) => readProcess(Number(pid)) ?? []).filter(({ isAlive }) => isAlive);
}

/** Reads a process's entry in `/proc`. Returns undefined if the process does not exist. */
export function readProcess(pid: number): ProcessInfo | undefined {
	const stat = readProcFile(pid, "stat");
	if (stat === "") return undefined;

	// Field 2 is the name in parentheses, which can contain any character, so split only the text after it. `field` takes
	// the field numbers of proc(5).
	const fields = stat.slice(stat.lastIndexOf(")") + 2).split(" ");
	const field = (number: number) => Number(fields[number - 3]);
	const isZombie = fields[0] === "Z" || fields[0] === "X";
	const hasOtherThreads = field(20) > 1;

	return {
		pid,
		id: `${pid}@${field(22)}`,
		parent: field(4),
		group: field(5),
		startTicks: field(22),
		// The main thread can be a zombie while other threads still run and keep the process's ports open.
		isAlive: !isZombie || hasOtherThreads,
		name: stat.slice(stat.indexOf("(") + 1, stat.lastIndexOf(")")),
		blockedMask: field(32),
		ignoredMask: field(33),
		caughtMask: field(34),
	};
}

/** Returns whether the process has a handler for the signal. */
export function catchesSignal({ caughtMask }: ProcessInfo, signal: NodeJS.Signals): boolean {
	return (caughtMask & signalBit(signal)) !== 0;
}

export function ignoresSignal({ ignoredMask }: ProcessInfo, signal: NodeJS.Signals): boolean {
	return (ignoredMask & signalBit(signal)) !== 0;
}

export function blocksSignal({ blockedMask }: ProcessInfo, signal: NodeJS.Signals): boolean {
	return (blockedMask & signalBit(signal)) !== 0;
}

function signalBit(signal: NodeJS.Signals): number {
	return 1 << (constants.signals[signal] - 1);
}

/** Returns the content of `/proc/PID/NAME`, or an empty string if the process has exited. */
export function readProcFile(pid: number | "self", name: string): string {
	try {
		return readFileSync(`/proc/${pid}/${name}`, "latin1");
	} catch {
		return "";
	}
}

/** Returns the target of `/proc/PID/NAME`, or undefined if it does not exist or belongs to another user. */
export function readProcLink(pid: number, name: string): string | undefined {
	try {
		return readlinkSync(`/proc/${pid}/${name}`);
	} catch {
		return undefined;
	}
}
