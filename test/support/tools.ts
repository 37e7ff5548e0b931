import { existsSync } from "node:fs";
import { homedir } from "node:os";
import { delimiter, join } from "node:path";

/** The directory in which `npm run tools` keeps what it builds. */
export const toolsDir = process.env["DISCO_TOOLS"] ?? join(homedir(), ".cache/disco-tools");

/** The Docker engine that the tests use: `newest` or `old` (docs/internals/testing.md). */
export const dockerVersion = process.env["DISCO_DOCKER"] ?? "newest";

/**
 * The PATH for tests. Debian installs servers and monitoring plugins in directories that are not on every user's PATH.
 * Current engines come with current clients.
 */
export const toolsPath = [
	...new Set([
		...(dockerVersion === "old" ? [] : [join(toolsDir, "compose-newest")]),
		join(toolsDir, "bin"),
		...(process.env["PATH"] ?? "").split(delimiter),
		"/usr/sbin",
		"/sbin",
		"/usr/lib/nagios/plugins",
	]),
].join(delimiter);

/** Returns the path of a program; undefined if it is not installed. */
export function findProgram(name: string): string | undefined {
	return toolsPath
		.split(delimiter)
		.map((dir) => join(dir, name))
		.find((path) => existsSync(path));
}

/** Returns the path of a program. Throws if it is not installed. */
export function programPath(name: string): string {
	const path = findProgram(name);
	if (path === undefined) throw new Error(`${name} is missing; install it with npm run tools`);
	return path;
}
