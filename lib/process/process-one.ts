import { existsSync } from "node:fs";
import { processFile } from "./process-table.ts";

/** The variable which says that a shell above this program is process 1. */
export const reaperMark = "DISCO_ENV_REAPER";

/** The warning of a program that is still process 1 after `becomeReaper`. */
export const zombieWarning =
	"orphaned processes in this container are not removed when they end; start the container with docker run --init, or use Node 22.15 or newer and an image with a shell";

/**
 * Returns a script with the duties of process 1. It collects every process that has ended, including adopted ones (a
 * shell's `wait` does that), passes signals on, and ends with the program's exit code. `wait` returns early when a signal
 * arrives.
 *
 * In a terminal, the program receives Ctrl-C directly, so the script passes SIGINT on only with `repeatsInterrupt`.
 */
export function reaperScript(repeatsInterrupt: boolean): string {
	return `
exec 3<&0
"$@" <&3 3<&- &
program=$!
exec 3<&-
pass() { came=1; kill -s "$1" "$program" 2>/dev/null; }
for signal in TERM INT QUIT HUP USR1 USR2 WINCH CONT ALRM IO PWR; do trap "pass $signal" $signal; done
if [ -t 0 ]; then trap came=1 WINCH ${repeatsInterrupt ? "" : "INT"}; fi
code=0
while came=; wait "$program"; now=$?; [ "$now" = 127 ] && [ "$code" != 0 ] || code=$now; [ -n "$came" ]; do :; done
exit "$code"
`;
}

/** Exists in Node 22.15 and later. Replaces this process with another program. */
type Execve = (file: string, args: readonly string[], env: Readonly<Record<string, string | undefined>>) => never;

const shell = "/bin/sh";
let isBelowReaper = false;

/**
 * As process 1 of a container, replaces itself with a shell that runs this program again and collects ended processes.
 * Returns if this is not process 1, or if that is not possible (an older Node, or no shell).
 */
export function becomeReaper(name: string, { repeatsInterrupt }: { readonly repeatsInterrupt: boolean }): void {
	if (process.env[reaperMark] !== undefined) {
		isBelowReaper = process.ppid === 1;
		delete process.env[reaperMark];
		if (isBelowReaper) restoreVariables();
		return;
	}

	const { execve } = process as { readonly execve?: Execve };
	if (process.pid !== 1 || execve === undefined || !existsSync(shell)) return;

	const words = [process.execPath, ...process.execArgv, ...process.argv.slice(1)];
	execve(shell, ["sh", "-c", reaperScript(repeatsInterrupt), name, ...words], { ...process.env, [reaperMark]: "1" });
}

/** Returns whether the container started this program as its process 1. */
export function isProcessOne(): boolean {
	return process.pid === 1 || isBelowReaper;
}

/** Returns whether this program is a container's main process, also below the init of `docker run --init`. */
export function isMainProcess(): boolean {
	if (isProcessOne()) return true;

	// An init for containers has the command as its arguments, after `--`.
	return process.ppid === 1 && processFile(1, "cmdline").split("\0")[1] === "--";
}

/** Returns the signals with which the images of nginx and HAProxy are stopped, if this is a container's main process. */
export function imageStopSignals(): readonly NodeJS.Signals[] {
	return isMainProcess() ? ["SIGQUIT", "SIGUSR1"] : [];
}

/** Copies the variables from process 1 that the shell has dropped, because their names are not valid in a shell. */
function restoreVariables(): void {
	const entries = Buffer.from(processFile(1, "environ"), "latin1").toString("utf8").split("\0");

	for (const entry of entries) {
		const equals = entry.indexOf("=");
		const name = entry.slice(0, equals);
		if (equals > 0 && name !== reaperMark) process.env[name] ??= entry.slice(equals + 1);
	}
}
