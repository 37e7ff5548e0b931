import { readdirSync } from "node:fs";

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
