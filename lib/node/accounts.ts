import { execFileSync } from "node:child_process";
import { readFileSync } from "node:fs";
import { utilityVariables } from "../routes/secret-variables.ts";

/** Longest time that a program may take to look up a name in a directory service. */
const timeoutMs = 5_000;

/** Owner and mode of a Unix socket. Absent fields keep what the operating system sets. */
export interface SocketPermissions {
	readonly mode?: number;
	readonly userId?: number;
	readonly groupId?: number;
}

/** Returns the ID of a user, given by name or ID; undefined if the user does not exist. */
export function findUserId(nameOrId: string): number | undefined {
	// `id` also finds accounts that are not in the file, such as those of macOS and of directory services.
	return findId(nameOrId, "/etc/passwd", ["id", "-u", "--", nameOrId], /^(\d+)$/m);
}

/** Returns the ID of a group, given by name or ID; undefined if the group does not exist. */
export function findGroupId(nameOrId: string): number | undefined {
	const command =
		process.platform === "darwin"
			? ["dscacheutil", "-q", "group", "-a", "name", nameOrId]
			: ["getent", "group", "--", nameOrId];
	return findId(
		nameOrId,
		"/etc/group",
		command,
		process.platform === "darwin" ? /^gid: (\d+)$/m : /^[^:]*:[^:]*:(\d+)/,
	);
}

/** Finds the ID of a user or group. Both files have lines in the format `NAME:PASSWORD:ID:...`. */
function findId(nameOrId: string, file: string, command: readonly string[], id: RegExp): number | undefined {
	if (/^\d{1,9}$/.test(nameOrId)) return Number(nameOrId);
	const line = readOrEmpty(file)
		.split("\n")
		.map((each) => each.split(":"))
		.find(([name]) => name === nameOrId);
	if (line !== undefined && /^\d+$/.test(line[2] ?? "")) return Number(line[2]);
	const found = id.exec(run(command))?.[1];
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

/** Returns the program's output; empty if it fails, which it also does for unknown names, or if it is not installed. */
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
