import { execFile } from "node:child_process";
import { readProcFile } from "../../lib/process/process-table.ts";

/** How long a tool that stops waits for systemd. */
const timeoutMs = 1_000;

/** What a process can find out about the systemd unit that it runs in. */
export interface UnitSystem {
	readonly env: Readonly<Record<string, string | undefined>>;
	readCgroup(): string;
	/** Resolves with the output, or with undefined if the command has failed or taken too long. */
	systemctl(args: readonly string[]): Promise<string | undefined>;
}

const realSystem: UnitSystem = {
	env: process.env,
	readCgroup: () => readProcFile("self", "cgroup"),
	systemctl: (args) =>
		new Promise((resolve) => {
			execFile("systemctl", args, { timeout: timeoutMs }, (error, stdout) => resolve(error ? undefined : stdout));
		}),
};

const findUnit = (cgroup: string) => /\/([^/\n]+\.service)$/m.exec(cgroup)?.[1];

/** Returns the systemd unit whose main process this is. */
export function findOwnUnit(): string | undefined {
	return isSystemdUnit() ? findUnit(realSystem.readCgroup()) : undefined;
}

/** Returns whether systemd has started this very process. */
export function isSystemdUnit(): boolean {
	return process.env["SYSTEMD_EXEC_PID"] === String(process.pid);
}

/**
 * Returns true if this process, which has got a stop signal, is meant to run again, or if systemd does not say. That is
 * so during a restart of its unit. With `leavesProgram`, it is also so while the unit is enabled, because that program
 * keeps running with old data. The process may also be the child of the unit's start script.
 */
export async function isExpectedBack(
	leavesProgram: boolean,
	{ env, readCgroup, systemctl }: UnitSystem = realSystem,
): Promise<boolean> {
	const unit = env["INVOCATION_ID"] === undefined ? undefined : findUnit(readCgroup());
	if (unit === undefined) return false;

	// Only a user's own systemd sets this variable.
	const scope = env["MANAGERPID"] === undefined ? "--system" : "--user";
	const ask = (...words: readonly string[]) => systemctl([scope, "--no-legend", "--no-pager", ...words, "--", unit]);
	// The unit of cron or of a terminal is enabled too, but the tool is not its main process.
	const asksState = leavesProgram && env["SYSTEMD_EXEC_PID"] === String(process.pid);

	const [jobs, state] = await Promise.all([ask("list-jobs"), asksState ? ask("show", "-p", "UnitFileState") : ""]);
	return jobs === undefined || state === undefined || /\s(try-)?restart\s/.test(jobs) || state.includes("=enabled");
}
