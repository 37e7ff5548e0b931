/** Long enough for a satellite link, or for one lost SYN, which Linux retransmits after a second. */
export const attemptMs = 1_500;

const networkModule = /^(?:node:)?(?:net|tls|https?|http2)$/;

/**
 * Gives all clients in this process more time to connect to each address of a host. Node abandons every address but the
 * last after 250 ms, so a distant server with both an A and an AAAA record would be unreachable without IPv6. Does
 * nothing until `loading` is a network module, because many short commands never load one.
 */
export function allowDistantServers(loading: string, nodeRequire: (name: string) => unknown): void {
	if (!networkModule.test(loading)) return;

	const net = nodeRequire("node:net") as typeof import("node:net");
	net.setDefaultAutoSelectFamilyAttemptTimeout(Math.max(attemptMs, net.getDefaultAutoSelectFamilyAttemptTimeout()));
}
