/**
 * Returns the name under which the primary datacenter lists another datacenter among its agents. Like a wildcard in a
 * certificate, it stands for all nodes of that datacenter, and no real node can have it.
 */
export function datacenterEntry(datacenter: string): string {
	return `*.${datacenter}`;
}

/** Returns the datacenter in a name built by `datacenterEntry`. */
export function parseDatacenterEntry(node: string): string {
	return node.replace(/^\*\./, "");
}

/**
 * Returns the error message for an invalid node name. Node names are restricted because an agent's token has an ACL
 * node identity, which allows only these characters.
 */
export function invalidNodeNameMessage(node: string): string {
	return `the node name "${node}" contains characters other than lowercase letters, digits, - and _; choose a different name with -node`;
}

/** Returns the node ID in the `subjectAltName` of an agent's certificate, or undefined if it has none. */
export function parseCertifiedNodeId(subjectAltName = ""): string | undefined {
	return /URI:urn:uuid:([\da-f-]{36})/i.exec(subjectAltName)?.[1];
}
