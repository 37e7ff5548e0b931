import { hash } from "node:crypto";

/**
 * Returns the ID of a server without a data directory, as a version 8 UUID (RFC 9562). It depends only on the node's
 * name and datacenter, so that other agents see a restarted server as the same node.
 */
export function derivedNodeId(datacenter: string, nodeName: string): string {
	const hex = hash("sha256", `disco node\n${datacenter}\n${nodeName.toLowerCase()}`, "hex");
	// The UUID format fixes the top two bits of this digit to 10 (the variant), and the first digit of the third group to
	// the version.
	const variant = ((Number.parseInt(hex.slice(16, 17), 16) & 0x3) | 0x8).toString(16);
	return [
		hex.slice(0, 8),
		hex.slice(8, 12),
		`8${hex.slice(13, 16)}`,
		variant + hex.slice(17, 20),
		hex.slice(20, 32),
	].join("-");
}
