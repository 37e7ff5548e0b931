import { basename } from "node:path";
import { hasProcessTable, ignoresSignal, readProcess, readProcFile, readProcLink } from "./process-table.ts";

let cachedResult: boolean | undefined;

/**
 * Returns whether this process was started with `nohup`, in which case it and its children must outlive the terminal.
 * `nohup` makes a program ignore SIGHUP, but Node resets that before any of our code runs, so we have to look for other
 * traces of `nohup`.
 */
export function isUnderNohup(): boolean {
	cachedResult ??= wasStartedByNohup() || (hasProcessTable() && (parentIgnoresHangup() || hasUnreadableInput()));
	return cachedResult;
}

/** Checks the variable `_`, in which bash and zsh store the path of the program that they start. */
function wasStartedByNohup(): boolean {
	return basename(process.env["_"] ?? "") === "nohup";
}

/** Detects that we were started by a script that runs under `nohup`. The script's shell still ignores SIGHUP. */
function parentIgnoresHangup(): boolean {
	const parent = readProcess(process.ppid);
	return parent !== undefined && ignoresSignal(parent, "SIGHUP");
}

/**
 * Checks whether standard input is a write-only /dev/null. GNU's `nohup` replaces a terminal on standard input with
 * that.
 */
function hasUnreadableInput(): boolean {
	const flags = /^flags:\s*(\d+)$/m.exec(readProcFile("self", "fdinfo/0"))?.[1] ?? "0";
	// The flags are octal. Their lowest two bits are the access mode, in which 1 is `O_WRONLY`.
	const isWriteOnly = (Number.parseInt(flags, 8) & 0b11) === 1;

	return isWriteOnly && readProcLink(process.pid, "fd/0") === "/dev/null";
}
