import type { Counters } from "../../template/haproxy/index.ts";

/**
 * Returns the total number of client connections that HAProxy has accepted, or undefined while one is open. If two
 * calls return the same number, no route received a request in between. The mTLS link's frontend is excluded, because
 * it carries probes and does not use any route's backend.
 */
export function closedConnections(frontends: readonly Counters[]): number | undefined {
	const clientFrontends = frontends.filter(({ backend: name }) => name !== "link");
	if (clientFrontends.some(({ open }) => open > 0)) return undefined;

	return clientFrontends.reduce((sum, { requests }) => sum + requests, 0);
}
