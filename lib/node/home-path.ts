import { homedir } from "node:os";

/**
 * Replaces a leading `~/` with the home directory. This is needed where no shell has expanded it: in a configuration
 * file, or in the middle of an argument such as `a:~/b`.
 */
export function expandHome(path: string): string {
	return path.startsWith("~/") ? homedir() + path.slice(1) : path;
}
