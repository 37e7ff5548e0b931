import { readdirSync } from "node:fs";

/** Files that editors leave next to the edited one, and directories to which Kubernetes links the files of a ConfigMap. */
const leftover = /^\.\.|~$|^\..*\.sw[a-z]$|^#.*#$|^\.#/;

/** Returns the sorted names in a directory of configuration files, whatever their extension. */
export function configNames(directory: string): readonly string[] {
	return readdirSync(directory)
		.filter((name) => !leftover.test(name))
		.sort();
}
