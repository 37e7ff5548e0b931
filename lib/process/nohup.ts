import { basename } from "node:path";
import { hasProcessTable, ignores, processFile, processLink, readProcess } from "./process-table.ts";

let isDetected: boolean | undefined;

/**
 * Returns whether this process was started with `nohup`, in which case it and its children must outlive the terminal.
 * Node resets the ignored SIGHUP before any of our code runs, so we have to look for other traces of `nohup`.
 */
export function isUnderNohup(): boolean {
	isDetected ??= wasStartedByNohup() || (hasProcessTable() && (parentIgnoresHangup() || hasUnreadableInput()));
	return isDetected;
}

/** Bash and zsh store the path of the program that they start in `_`. */
function wasStartedByNohup(): boolean {
	return basename(process.env["_"] ?? "") === "nohup";
}

/** A script under `nohup` passes the ignored signal on to the programs that it starts. */
function parentIgnoresHangup(): boolean {
	const parent = readProcess(process.ppid);
	return parent !== undefined && ignores(parent, "SIGHUP");
}

/** GNU's `nohup` replaces a terminal on standard input with /dev/null, which it opens for writing only. */
function hasUnreadableInput(): boolean {
	const flags = /^flags:\s*(\d+)$/m.exec(processFile("self", "fdinfo/0"))?.[1] ?? "0";
	const isWriteOnly = (Number.parseInt(flags, 8) & 0b11) === 1;

	return isWriteOnly && processLink(process.pid, "fd/0") === "/dev/null";
}
