import { readdirSync } from "node:fs";

/**
 * Matches the names to ignore: the backup, swap and lock files of editors, and the hidden `..data` directories to which
 * Kubernetes links a ConfigMap's files.
 */
const leftover = /^\.\.|~$|^\..*\.sw[a-z]$|^#.*#$|^\.#/;

/** Returns the sorted file names in a configuration directory, regardless of their extension. */
export function configNames(directory: string): readonly string[] {
	return readdirSync(directory)
		.filter((name) => !leftover.test(name))
		.sort();
}
