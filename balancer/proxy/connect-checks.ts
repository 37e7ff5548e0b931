import { type Server, takesRequests } from "../../template/haproxy/index.ts";
import { isLinked } from "../link/servers.ts";
import { h2cCheck, serverLines } from "../options/protocol.ts";

/**
 * HAProxy server options with which one failed connection takes the server out of rotation, until a TCP check finds it
 * listening again.
 */
const connectCheck =
	"check observe layer4 error-limit 1 on-error mark-down rise 1 fall 1 inter 10s fastinter 200ms downinter 200ms";

/**
 * Adds health checks to a route's servers, so that requests can wait for an instance to start listening (the hold time)
 * even if the route has several instances. Requests wait by retrying, but HAProxy pauses between retries only while at
 * most one server is up. Two servers that refuse connections would therefore use up all retries immediately. The checks
 * prevent that by marking such servers as down.
 *
 * The oldest active server gets no check, so it always stays up. That way a route with a single instance needs no
 * checks, and requests that wait during a reload still have a server, even though the old process stops its checks. If
 * a server is reached over the mTLS link, it takes this role instead, because the balancer at the other end pauses on
 * its behalf. With h2c, every direct server is checked (`h2cCheck`).
 */
export function withConnectChecks(
	servers: readonly { readonly server: Server; readonly createIndex: number }[],
	serverLine: string,
): readonly Server[] {
	const byAge = servers.toSorted((a, b) => a.createIndex - b.createIndex).map(({ server }) => server);
	const oldestActive = byAge.findIndex(takesRequests);
	const younger = new Set(oldestActive < 0 ? [] : byAge.slice(oldestActive + 1));
	const usesLink = byAge.some((server) => isLinked(server) && takesRequests(server));

	return servers.map(({ server }) => {
		if (serverLine === serverLines.h2c && !isLinked(server)) {
			const options = `${server.options ?? serverLine} ${h2cCheck}`;
			return { ...server, name: server.name.replace(/\.\w+$/, ".checked$&"), options, startsDown: true };
		}

		const needsCheck = !isLinked(server) && (usesLink || younger.has(server));
		if (!needsCheck) return server;

		// The check must not do a TLS handshake. The Runtime API's `add server` does not accept `no-check-ssl`, but an
		// explicit check port has the same effect.
		const line = server.options ?? serverLine;
		const port = /\bssl\b/.test(line) ? String(server.port) : "";
		const options = `${line} ${connectCheck} ${port && `port ${port}`}`.trim();

		// A running server cannot change its options, so the checked server gets a different name: `.checked` is inserted
		// before the last part.
		return { ...server, name: server.name.replace(/\.\w+$/, `.checked${port}$&`), options };
	});
}
