/** Covers a satellite link, or one lost SYN, which Linux repeats after a second. */
export const attemptMs = 1_500;

const networkModule = /^(?:node:)?(?:net|tls|https?|http2)$/;

/**
 * Gives each address of a host more time, for all clients in this process. Node abandons every address but the last after 250 ms, so a distant server
 * with an A and an AAAA record would be unreachable without IPv6. It waits for the first network module, which many short commands never load.
 */
export function allowDistantServers(loading: string, nodeRequire: (name: string) => unknown): void {
	if (!networkModule.test(loading)) return;

	const net = nodeRequire("node:net") as typeof import("node:net");
	net.setDefaultAutoSelectFamilyAttemptTimeout(Math.max(attemptMs, net.getDefaultAutoSelectFamilyAttemptTimeout()));
}
