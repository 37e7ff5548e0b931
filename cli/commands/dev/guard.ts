import { type ChildProcess, spawn } from "node:child_process";
import { once } from "node:events";
import type { TakenDirectory } from "./directory.ts";

/**
 * Ends the children if this process ends without a chance to clean up (kill -9). A shell reads the IDs of their process groups from a
 * pipe, which closes when this process ends.
 */
export interface Guard {
	watch(pid: number): void;
	unwatch(pid: number): void;
	/** Ends the shell. Called after everything was cleaned up. */
	close(): Promise<void>;
}

/**
 * Reads the words `+PID` and `-PID`. At the end of the input, it sends SIGTERM to the process groups that are left, sends SIGKILL a
 * second later, and then removes the files.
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
for folder in "$@"; do rmdir "$folder" 2>/dev/null; done
exit 0
`;

/** Starts the shell. At the end, it removes the balancer's data and the files in the first folder, and then all of the folders that are empty. */
export function startGuard({ data, removable }: Pick<TakenDirectory, "data" | "removable">): Guard {
	const shell: ChildProcess = spawn("/bin/sh", ["-c", script, "disco-dev-guard", data, ...removable], {
		// The shell gets its own process group, so that Ctrl-C in the terminal does not end it before it has cleaned up.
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
