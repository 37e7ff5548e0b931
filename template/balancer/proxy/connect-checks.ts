import { type Server, takesRequests } from "../../haproxy/index.ts";
import { isLinked } from "../link/servers.ts";

/** One failed connection takes the server out of rotation until a TCP check finds it listening again. */
const connectCheck =
	"check observe layer4 error-limit 1 on-error mark-down rise 1 fall 1 inter 10s fastinter 200ms downinter 200ms";

/**
 * Makes the hold time work for routes with several instances. HAProxy pauses between retries only while at most one
 * server is up, so two servers that refuse connections would use up all retries immediately. These checks mark such
 * servers as down.
 *
 * The oldest server gets no check. That way a single instance costs nothing, and requests that wait during a reload
 * keep a server, even though the old process runs no checks. If there is a server behind the link, it takes this role
 * instead, because the other balancer does the pausing for it.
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
		if (isLinked(server) || !(usesLink || younger.has(server))) return server;

		// A check with an explicit port skips the TLS handshake. `add server` does not accept `no-check-ssl`.
		const line = server.options ?? serverLine;
		const port = /\bssl\b/.test(line) ? String(server.port) : "";
		const options = `${line} ${connectCheck} ${port && `port ${port}`}`.trim();

		// A running server cannot change its options, so the checked server gets a different name.
		return { ...server, name: server.name.replace(/\.\w+$/, `.checked${port}$&`), options };
	});
}
