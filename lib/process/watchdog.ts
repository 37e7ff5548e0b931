import { spawn } from "node:child_process";

/**
 * The watchdog's shell script. It waits for a line of input, which means that the child has exited. If the input closes
 * without a line, this process has died, so the script sends SIGTERM to the target (`$1`), and SIGKILL after `$2`
 * seconds to what is left.
 */
const script = `read -r released && exit
tree() { echo "$1"; for child in $(cat /proc/"$1"/task/*/children 2>/dev/null); do tree "$child"; done; }
targets=$(tree "$1")
kill -0 "$1" 2>/dev/null || exit 0
kill -TERM $targets 2>/dev/null
left=$2
while :; do
	running=
	for each in $targets; do kill -0 "$each" 2>/dev/null && ! grep -qs ') Z' /proc/"$each"/stat && running="$running $each"; done
	targets=$running
	[ -n "$targets" ] || exit 0
	[ "$left" -gt 0 ] || break
	sleep 1
	left=$((left - 1))
done
kill -KILL $targets 2>/dev/null
echo "$0: killed process \${1#-} with SIGKILL because its supervisor has died, and it was still running $2s after SIGTERM; make it exit on that signal" >&2`;

/**
 * Starts a shell that stops a child, and on Linux its descendants, if this process is killed, for example by
 * `kill -9`. `target` is a process ID, or a negated process group ID. Returns a function to call once the child has
 * exited.
 */
export function startWatchdog(target: number, killTimeoutMs: number, onError: (error: Error) => void): () => void {
	if (process.platform === "win32") return () => {};

	const args = ["-c", script, "disco-watchdog", String(target), String(Math.ceil(killTimeoutMs / 1000))];
	const env = { PATH: process.env["PATH"] };

	// The watchdog runs in its own session, so that it survives signals sent to our process group.
	const shell = spawn("/bin/sh", args, { env, detached: true, stdio: ["pipe", "ignore", "inherit"] });
	shell.on("error", onError);
	// Without a free descriptor, the shell has no streams.
	shell.stdin?.on("error", onError);

	// A service manager may have stopped the shell together with the child, which is no error.
	return () =>
		shell.stdin
			?.off("error", onError)
			.on("error", () => {})
			.end("\n");
}
