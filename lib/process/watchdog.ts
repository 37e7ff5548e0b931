import { spawn } from "node:child_process";

/** Waits for a line. If the input ends without one, the process that started this shell has been killed. */
const script = `read -r released && exit
kill -TERM "$1" 2>/dev/null || exit 0
sleep "$2"
kill -KILL "$1" 2>/dev/null`;

/**
 * Ends a child if this process dies without a chance to do that, as after `kill -9`. `target` is a process ID, or the
 * negative ID of a process group. Returns a function to call when the child has ended.
 */
export function startWatchdog(target: number, killTimeoutMs: number, onError: (error: Error) => void): () => void {
	if (process.platform === "win32") return () => {};

	const args = ["-c", script, "disco-watchdog", String(target), String(Math.ceil(killTimeoutMs / 1000))];
	const env = { PATH: process.env["PATH"] };

	// In a session of its own, it survives the signals for our process group.
	const shell = spawn("/bin/sh", args, { env, detached: true, stdio: ["pipe", "ignore", "ignore"] });
	shell.on("error", onError);
	shell.stdin.on("error", onError);

	return () => shell.stdin.end("\n");
}
