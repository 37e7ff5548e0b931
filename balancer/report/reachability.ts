import { connect } from "node:net";
import { memoizeByObject } from "../../lib/collections/memoize.ts";
import { errorCode } from "../../lib/errors.ts";
import { endpointText, type Server } from "../../template/haproxy/index.ts";

const timeoutMs = 2_000;
const connectionsMax = 32;

const reasonsByErrorCode: Readonly<Record<string, string>> = {
	ECONNREFUSED: "nothing listens there; the program must listen on this port, and not just on 127.0.0.1",
	EHOSTUNREACH:
		"the host does not respond; a container in a macvlan or ipvlan network also needs a bridge network, which you can select with SERVICE_NETWORK",
	ENETUNREACH: "the balancer has no route to this network",
};

/**
 * Checks whether the balancer can open a TCP connection to its servers. It tries each server until a connection
 * succeeds. After that, it tries again only if HAProxy has failed to connect, because some programs log every
 * connection.
 */
export class Reachability {
	/** For each server, the reason why the connection failed, or an empty string after a success. */
	#results = new Map<string, string>();

	/**
	 * Returns undefined if the server has not been tried yet, an empty string if it is reachable, and otherwise the
	 * reason why it is not.
	 */
	connectError(server: Server): string | undefined {
		return this.#results.get(serverKey(server));
	}

	get hasFailures(): boolean {
		return [...this.#results.values()].some((problem) => problem !== "");
	}

	/**
	 * Connects to the servers that are not known to be reachable. `failing` has the names of the servers to which HAProxy
	 * has failed to connect, which are tried again regardless.
	 */
	async probe(servers: readonly Server[], failing: ReadonlySet<string>): Promise<void> {
		const results = new Map<string, string>();
		const due = new Map<string, Server>();
		for (const server of servers) {
			// Forget the result of a server in maintenance, because its successor can get the same name and address.
			if (server.state === "maint") continue;
			const isKnownReachable = this.connectError(server) === "" && !failing.has(server.name);
			if (isKnownReachable) results.set(serverKey(server), "");
			else if (server.state === "ready") due.set(serverKey(server), server);
		}

		// The workers share one iterator, so each server is tried once and at most `connectionsMax` at a time.
		const waiting = due.entries();
		const worker = async () => {
			for (const [key, server] of waiting) results.set(key, await tryConnect(server));
		};
		await Promise.all(Array.from({ length: Math.min(connectionsMax, due.size) }, worker));
		this.#results = results;
	}
}

const serverKey = memoizeByObject((server: Server) => `${server.name} ${endpointText(server)}`);

/** Resolves with the reason why the connection failed, or with an empty string if it succeeded. */
function tryConnect({ address, port }: Server): Promise<string> {
	return new Promise((resolve) => {
		const socket = connect({ host: address, port, timeout: timeoutMs }).unref();

		const end = (problem: string) => {
			socket.destroy();
			resolve(problem);
		};
		socket.on("connect", () => end(""));
		socket.on("timeout", () =>
			end("no response; a firewall may be blocking the connection, or the balancer is not in the instance's network"),
		);
		socket.on("error", (error) => end(reasonsByErrorCode[errorCode(error) ?? ""] ?? error.message));
	});
}
