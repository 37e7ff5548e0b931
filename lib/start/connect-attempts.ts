/**
 * The timeout for connecting to one address of a host. It is long enough for a satellite link, or for one lost SYN,
 * which Linux retransmits after a second.
 */
export const connectAttemptMs = 1_500;

const networkModulePattern = /^(?:node:)?(?:net|tls|https?|http2)$/;

/**
 * Gives all clients in this process more time to connect to each address of a host. By default, Node abandons every
 * address but the last after 250 ms. A distant server with both an A and an AAAA record would then be unreachable from
 * a machine without IPv6.
 *
 * Call it for each module that is being loaded. It acts only if `moduleName` is a network module, so that short
 * commands that never use the network do not have to load `node:net`.
 */
export function extendConnectAttemptTimeout(moduleName: string, nodeRequire: (name: string) => unknown): void {
	if (!networkModulePattern.test(moduleName)) return;

	const net = nodeRequire("node:net") as typeof import("node:net");
	net.setDefaultAutoSelectFamilyAttemptTimeout(
		Math.max(connectAttemptMs, net.getDefaultAutoSelectFamilyAttemptTimeout()),
	);
}
