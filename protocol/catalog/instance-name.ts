/**
 * Returns `NAME@NODE`, which identifies a Compose service, a container or an instance on one machine. The records of
 * deployments and releases store this form.
 */
export function atNode(name: string, node: string): string {
	return `${name}@${node}`;
}

/** Splits the `NAME@NODE` of a Compose service or a container. Unlike a node's name, theirs cannot contain an `@`. */
export function splitAtNode(key: string): { readonly name: string; readonly node: string } {
	const [name = "", node = ""] = key.split(/@(.*)/s);
	return { name, node };
}

/**
 * Returns the display name of an instance: `CONTAINER@NODE` if its ID has the registrator's format HOST:CONTAINER:PORT,
 * and otherwise `ID@NODE`.
 */
export function shortInstanceName({ ID, Node }: { readonly ID: string; readonly Node: string }): string {
	const containerName = /^[^:]+:([^:]+):\d+$/.exec(ID)?.[1];
	return atNode(containerName ?? ID, Node);
}
