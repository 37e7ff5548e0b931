import { homedir } from "node:os";

/**
 * Replaces a leading `~/` with the home directory. No shell expands it in a configuration file, or in the middle of a
 * word such as `a:~/b`.
 */
export function expandHome(path: string): string {
	return path.startsWith("~/") ? homedir() + path.slice(1) : path;
}
