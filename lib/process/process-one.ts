import { existsSync } from "node:fs";
import { readProcFile } from "./process-table.ts";

/**
 * The environment variable that tells this program that its parent, process 1, is the shell that `becomeReaper`
 * started. That shell is the reaper: it collects exited orphan processes, which Node cannot do.
 */
export const reaperVariable = "DISCO_ENV_REAPER";

/** The warning to log if the program is still process 1 after `becomeReaper`. */
export const zombieWarning =
	"orphaned processes in this container are not reaped when they exit; start the container with docker run --init, or use Node 22.15 or newer and an image with a shell";

/**
 * Returns a shell script that performs the duties of process 1. It starts the program, reaps every process that has
 * exited, including adopted ones (a shell's `wait` does that), forwards signals, and exits with the program's exit
 * code. It calls `wait` in a loop, because `wait` returns early when a signal arrives; the variable `came` records
 * that.
 *
 * In a terminal, the program receives Ctrl-C directly, so the script forwards SIGINT there only if `forwardsInterrupt`
 * is set.
 */
export function reaperScript(forwardsInterrupt: boolean): string {
	return `
exec 3<&0
"$@" <&3 3<&- &
program=$!
exec 3<&-
pass() { came=1; kill -s "$1" "$program" 2>/dev/null; }
for signal in TERM INT QUIT HUP USR1 USR2 WINCH CONT ALRM IO PWR TTIN TTOU TSTP; do trap "pass $signal" $signal; done
if [ -t 0 ]; then trap came=1 WINCH ${forwardsInterrupt ? "" : "INT"}; fi
code=0
while came=; wait "$program"; now=$?; [ "$now" = 127 ] && [ "$code" != 0 ] || code=$now; [ -n "$came" ]; do :; done
exit "$code"
`;
}

/** Replaces this process with another program. Available in Node 22.15 and later. */
type Execve = (file: string, args: readonly string[], env: Readonly<Record<string, string | undefined>>) => never;

const shell = "/bin/sh";
let isBelowReaper = false;

/**
 * If this is process 1 of a container, replaces it with a shell that runs this program again and reaps exited
 * processes. Returns only if this is not process 1, or if it cannot be replaced (an older Node, or no shell).
 */
export function becomeReaper(name: string, { forwardsInterrupt }: { readonly forwardsInterrupt: boolean }): void {
	// The variable is set if this is the second start of the program, as a child of the reaper shell.
	if (process.env[reaperVariable] !== undefined) {
		isBelowReaper = process.ppid === 1;
		delete process.env[reaperVariable];
		if (isBelowReaper) restoreVariables();
		return;
	}

	const { execve } = process as { readonly execve?: Execve };
	if (process.pid !== 1 || execve === undefined || !existsSync(shell)) return;

	const commandLine = [process.execPath, ...process.execArgv, ...process.argv.slice(1)];
	execve(shell, ["sh", "-c", reaperScript(forwardsInterrupt), name, ...commandLine], {
		...process.env,
		[reaperVariable]: "1",
	});
}

/**
 * Returns whether the container started this program as its process 1, even if the reaper shell has since taken that
 * PID.
 */
export function isProcessOne(): boolean {
	return process.pid === 1 || isBelowReaper;
}

/**
 * Returns whether this program is a container's main process, either directly or under the init of `docker run --init`.
 */
export function isMainProcess(): boolean {
	if (isProcessOne()) return true;

	// A container init receives the command as its arguments, after `--`.
	return process.ppid === 1 && readProcFile(1, "cmdline").split("\0")[1] === "--";
}

/**
 * Returns the signals with which Docker stops containers of the nginx image (SIGQUIT) and the HAProxy image (SIGUSR1).
 * Returns an empty list unless this is a container's main process, because only that process receives them.
 */
export function imageStopSignals(): readonly NodeJS.Signals[] {
	return isMainProcess() ? ["SIGQUIT", "SIGUSR1"] : [];
}

/**
 * Restores the environment variables that the reaper shell did not pass on because their names are not valid shell
 * identifiers. They are still in the shell's own `/proc/1/environ`.
 */
function restoreVariables(): void {
	const entries = Buffer.from(readProcFile(1, "environ"), "latin1").toString("utf8").split("\0");

	for (const entry of entries) {
		const equals = entry.indexOf("=");
		const name = entry.slice(0, equals);
		if (equals > 0 && name !== reaperVariable) process.env[name] ??= entry.slice(equals + 1);
	}
}
