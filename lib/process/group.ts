import type { Clock } from "../env/index.ts";
import { hasProcessTable, listProcesses } from "./process-table.ts";

/**
 * How often to check whether a group still has processes. The OS reports only the exit of our own children, not that of
 * other group members.
 */
const pollMs = 20;

/** Sends a signal to a process. Does nothing if it has already exited. */
export function signalProcess(pid: number, signal: NodeJS.Signals): void {
	try {
		process.kill(pid, signal);
	} catch {
		// The process has already exited.
	}
}

/** Sends a signal to every process in the group whose leader has this PID. Does nothing if all of them have exited. */
export function signalGroup(leader: number, signal: NodeJS.Signals): void {
	// A negative PID addresses a process group. Windows has no process groups, so only the leader is signalled there.
	signalProcess(process.platform === "win32" ? leader : -leader, signal);
}

/** Resolves once no process in the group is running. After `timeoutMs`, it calls `onKill` and kills the rest. */
export function waitForGroupExit(leader: number, timeoutMs: number, clock: Clock, onKill: () => void): Promise<void> {
	const deadlineMs = clock.monotonicMs() + timeoutMs;

	return new Promise((resolve) => {
		const poll = () => {
			if (!isGroupRunning(leader)) resolve();
			else if (clock.monotonicMs() < deadlineMs) clock.after(pollMs, poll);
			else {
				onKill();
				signalGroup(leader, "SIGKILL");
				resolve();
			}
		};
		poll();
	});
}

/**
 * Returns whether a process of the group is still running. Zombies do not count, because in a container without an init
 * process they remain until the container stops.
 */
export function isGroupRunning(leader: number): boolean {
	try {
		// Signal 0 is not delivered. It only checks that the group has members, which may be zombies.
		process.kill(-leader, 0);
	} catch {
		return false;
	}

	return !hasProcessTable() || listProcesses().some(({ group }) => group === leader);
}
