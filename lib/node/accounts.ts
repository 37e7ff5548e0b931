import { execFileSync } from "node:child_process";
import { readFileSync } from "node:fs";
import { utilityVariables } from "../secret-variables.ts";

/** How long an external command such as `id` or `getent` may take. It may have to query a directory service. */
const timeoutMs = 5_000;

/** The owner and mode of a Unix socket. Absent fields keep the operating system's defaults. */
export interface SocketPermissions {
	readonly mode?: number;
	readonly userId?: number;
	readonly groupId?: number;
}

/** Returns the ID of a user, given by name or ID; undefined if the user does not exist. */
export function findUserId(nameOrId: string): number | undefined {
	// The `id` command also finds accounts that are not in /etc/passwd, such as those on macOS and in directory services.
	return findId(nameOrId, "/etc/passwd", ["id", "-u", "--", nameOrId], /^(\d+)$/m);
}

/** Returns the ID of a group, given by name or ID; undefined if the group does not exist. */
export function findGroupId(nameOrId: string): number | undefined {
	const isMacOs = process.platform === "darwin";
	const command = isMacOs
		? ["dscacheutil", "-q", "group", "-a", "name", nameOrId]
		: ["getent", "group", "--", nameOrId];
	const idPattern = isMacOs ? /^gid: (\d+)$/m : /^[^:]*:[^:]*:(\d+)/;

	return findId(nameOrId, "/etc/group", command, idPattern);
}

/**
 * Finds the ID of a user or group in `file`, whose lines have the format `NAME:PASSWORD:ID:...`. If it is not there,
 * runs `command`, and extracts the ID from its output with `idPattern`.
 */
function findId(nameOrId: string, file: string, command: readonly string[], idPattern: RegExp): number | undefined {
	if (/^\d{1,9}$/.test(nameOrId)) return Number(nameOrId);

	const fields = readOrEmpty(file)
		.split("\n")
		.map((each) => each.split(":"))
		.find(([name]) => name === nameOrId);
	if (fields !== undefined && /^\d+$/.test(fields[2] ?? "")) return Number(fields[2]);

	const found = idPattern.exec(run(command))?.[1];
	return found === undefined ? undefined : Number(found);
}

function readOrEmpty(file: string): string {
	try {
		return readFileSync(file, "utf8");
	} catch {
		// Not every system keeps its accounts in a file.
		return "";
	}
}

/**
 * Returns the program's output. The result is empty if the program is not installed or fails, as it does for unknown
 * names.
 */
function run([program = "", ...args]: readonly string[]): string {
	try {
		return execFileSync(program, args, {
			env: utilityVariables(),
			encoding: "utf8",
			timeout: timeoutMs,
			stdio: ["ignore", "pipe", "ignore"],
		});
	} catch {
		return "";
	}
}
