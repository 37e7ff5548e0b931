import { connect } from "node:net";
import { onceForEach } from "../../../lib/collections/memoize.ts";
import { errorCode } from "../../../lib/errors.ts";
import { endpointText, type Server } from "../../haproxy/index.ts";

const timeoutMs = 2_000;
const connectionsMax = 32;

const reasons: Readonly<Record<string, string>> = {
	ECONNREFUSED: "nothing listens there; the program must listen on this port, and not only on 127.0.0.1",
	EHOSTUNREACH:
		"the host does not answer; a container in a macvlan or ipvlan network also needs a bridge network, which SERVICE_NETWORK can name",
	ENETUNREACH: "the balancer has no route to this network",
};

/**
 * Finds out whether the balancer can connect to its servers. It tries each until it succeeds, and then only after HAProxy has failed, because
 * some programs log every connection.
 */
export class Reachability {
	/** Why a connection failed, or nothing after a success. */
	#results = new Map<string, string>();

	/** Returns undefined if the server was not tried yet, an empty text if it can be reached, and otherwise the reason. */
	of(server: Server): string | undefined {
		return this.#results.get(keyOf(server));
	}

	get hasFailures(): boolean {
		return [...this.#results.values()].some((problem) => problem !== "");
	}

	async probe(servers: readonly Server[], failing: ReadonlySet<string>): Promise<void> {
		const results = new Map<string, string>();
		const due = new Map<string, Server>();
		for (const server of servers) {
			// Its successor can get the same name and address.
			if (server.state === "maint") continue;
			if (this.of(server) === "" && !failing.has(server.name)) results.set(keyOf(server), "");
			else if (server.state === "ready") due.set(keyOf(server), server);
		}
		const waiting = due.entries();
		const work = async () => {
			for (const [key, server] of waiting) results.set(key, await connectionProblem(server));
		};
		await Promise.all(Array.from({ length: Math.min(connectionsMax, due.size) }, work));
		this.#results = results;
	}
}

const keyOf = onceForEach((server: Server) => `${server.name} ${endpointText(server)}`);

function connectionProblem({ address, port }: Server): Promise<string> {
	return new Promise((resolve) => {
		const socket = connect({ host: address, port, timeout: timeoutMs }).unref();
		const end = (problem: string) => {
			socket.destroy();
			resolve(problem);
		};
		socket.on("connect", () => end(""));
		socket.on("timeout", () => end("no answer; a firewall may be between them, or the balancer is not in its network"));
		socket.on("error", (error) => end(reasons[errorCode(error) ?? ""] ?? error.message));
	});
}
