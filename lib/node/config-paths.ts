import { readdirSync } from "node:fs";
import { homedir } from "node:os";

/**
 * Matches the names to ignore: the backup, swap and lock files of editors, and the hidden `..data` directories to which
 * Kubernetes links a ConfigMap's files.
 */
const ignoredNamePattern = /^\.\.|~$|^\..*\.sw[a-z]$|^#.*#$|^\.#/;

/** Returns the sorted file names in a configuration directory, regardless of their extension. */
export function listConfigNames(directory: string): readonly string[] {
	return readdirSync(directory)
		.filter((name) => !ignoredNamePattern.test(name))
		.sort();
}

/**
 * Replaces a leading `~/` with the home directory. This is needed where no shell has expanded it: in a configuration
 * file, or in the middle of an argument such as `a:~/b`.
 */
export function expandHome(path: string): string {
	return path.startsWith("~/") ? homedir() + path.slice(1) : path;
}
