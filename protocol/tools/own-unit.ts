import { execFile } from "node:child_process";
import { readProcFile } from "../../lib/process/process-table.ts";

/** How long a tool that stops waits for systemd. */
const timeoutMs = 1_000;

/** Returns the systemd unit whose main process this is. */
export function findOwnUnit(): string | undefined {
	if (!isSystemdUnit()) return undefined;
	return /\/([^/\n]+\.service)$/m.exec(readProcFile("self", "cgroup"))?.[1];
}

/** Returns whether systemd has started this very process. */
export function isSystemdUnit(): boolean {
	return process.env["SYSTEMD_EXEC_PID"] === String(process.pid);
}

/** Returns true if systemd says that it is stopping this process in order to start it again. */
export async function isUnitRestarting(): Promise<boolean> {
	const unit = findOwnUnit();
	if (unit === undefined) return false;

	// Only a user's own systemd sets this variable.
	const scope = process.env["MANAGERPID"] === undefined ? "--system" : "--user";
	const args = [scope, "--no-legend", "--no-pager", "list-jobs", "--", unit];

	// Without a reply, the stop counts as intended, as it does outside of systemd.
	const jobs = await new Promise<string>((resolve) => {
		execFile("systemctl", args, { timeout: timeoutMs }, (_, stdout) => resolve(stdout));
	});
	return /\s(try-)?restart\s/.test(jobs);
}
