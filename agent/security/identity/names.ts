/**
 * Returns the name under which the primary datacenter lists another one among its agents. It means all its nodes, as in a certificate, and no
 * node can have it.
 */
export function datacenterEntry(datacenter: string): string {
	return `*.${datacenter}`;
}

/** Returns the datacenter of an entry from `datacenterEntry`. */
export function datacenterOfEntry(node: string): string {
	return node.replace(/^\*\./, "");
}

/** Returns why an agent cannot have a name. Its token has a node identity, whose names are limited. */
export function nodeNameInvalid(node: string): string {
	return `the node name "${node}" has other characters than lowercase letters, digits, - and _; choose one with -node`;
}
