import type { Clock } from "../env/index.ts";
import { hasProcessTable, listProcesses } from "./process-table.ts";

/**
 * How often to check whether a group still has processes. The system reports only the end of child processes, not of others in
 * the group.
 */
const pollMs = 20;

/** Sends a signal to a process. Does nothing if it has ended. */
export function signalProcess(pid: number, signal: NodeJS.Signals): void {
	try {
		process.kill(pid, signal);
	} catch {
		// The process has ended.
	}
}

/** Sends a signal to every process of the group. Does nothing if the group has ended. */
export function signalGroup(leader: number, signal: NodeJS.Signals): void {
	// Windows has no process groups.
	signalProcess(process.platform === "win32" ? leader : -leader, signal);
}

/** Resolves when no process of the group is running; after `timeoutMs` the remaining ones are killed. */
export function groupEnded(leader: number, timeoutMs: number, clock: Clock): Promise<void> {
	const deadlineMs = clock.monotonicMs() + timeoutMs;
	return new Promise((resolve) => {
		const look = () => {
			if (!groupRuns(leader)) resolve();
			else if (clock.monotonicMs() < deadlineMs) clock.after(pollMs, look);
			else {
				signalGroup(leader, "SIGKILL");
				resolve();
			}
		};
		look();
	});
}

/**
 * Returns whether a process of the group is still running. Zombies do not count, because in a container without an init process
 * they remain until the container ends.
 */
export function groupRuns(leader: number): boolean {
	try {
		process.kill(-leader, 0);
	} catch {
		return false;
	}
	return !hasProcessTable() || listProcesses().some(({ group }) => group === leader);
}
