import { type ChildProcess, spawn } from "node:child_process";
import { once } from "node:events";
import type { ClaimedDirectory } from "./directory.ts";

/**
 * Kills the child processes if this process dies without cleaning up, for example after `kill -9`. A separate shell
 * process reads their process group IDs from a pipe, and takes action when that pipe closes.
 */
export interface Guard {
	watch(pid: number): void;
	unwatch(pid: number): void;
	/** Stops the shell. Called after everything has been cleaned up. */
	close(): Promise<void>;
}

/**
 * The guard's shell script. It reads lines that add (`+PID`) or remove (`-PID`) a process group. When its input ends,
 * it sends SIGTERM to the remaining groups, sends SIGKILL a second later, and then removes the files.
 */
const script = `
groups=" "
while read -r word; do
	case "$word" in
		+*) groups="$groups\${word#+} " ;;
		-*) gone="\${word#-}"; groups="\${groups%% $gone *} \${groups#* $gone }" ;;
	esac
done
left=no
for group in $groups; do left=yes; kill -TERM -"$group" 2>/dev/null; done
if [ $left = yes ]; then
	sleep 1
	for group in $groups; do kill -KILL -"$group" 2>/dev/null; done
fi
rm -rf "$1"
rm -f "$2/haproxy.cfg" "$2/pid"
shift
for dir in "$@"; do rmdir "$dir" 2>/dev/null; done
exit 0
`;

/**
 * Starts the shell. On exit, it removes the balancer's data and the files in the first `removable` directory, and then
 * every `removable` directory that is empty.
 */
export function startGuard({ data, removable }: Pick<ClaimedDirectory, "data" | "removable">): Guard {
	const shell: ChildProcess = spawn("/bin/sh", ["-c", script, "disco-dev-guard", data, ...removable], {
		// The shell gets its own process group, so that Ctrl-C in the terminal does not kill it before it has cleaned up.
		detached: true,
		stdio: ["pipe", "ignore", "ignore"],
	});

	const ended = once(shell, "exit").catch(() => undefined);
	shell.stdin?.on("error", () => {});
	shell.on("error", () => {});

	return {
		watch: (pid) => shell.stdin?.write(`+${pid}\n`),
		unwatch: (pid) => shell.stdin?.write(`-${pid}\n`),
		async close() {
			shell.stdin?.end();
			await ended;
		},
	};
}
