import type { Socket } from "node:net";

/** Maximum number of open connections. */
const connectionsMax = 1024;

/**
 * Shares the connections of DNS over TCP among the clients' addresses. One address may use all of them while no other
 * needs one, because a forwarder asks on behalf of many programs.
 */
export class TcpConnections {
	/** The connections of each address, oldest first. */
	readonly #byClient = new Map<string, Set<Socket>>();
	#count = 0;

	/** Returns whether a new connection may stay open. At the limit, this can close one of another client. */
	admit(socket: Socket): boolean {
		const client = socket.remoteAddress ?? "";
		const own = this.#byClient.get(client) ?? new Set();
		if (this.#count >= connectionsMax && !this.#makeRoom(own.size + 1)) return false;

		this.#byClient.set(client, own.add(socket));
		this.#count++;
		socket.on("close", () => this.#forget(client, socket));
		return true;
	}

	closeAll(): void {
		for (const sockets of this.#byClient.values()) for (const socket of sockets) socket.destroy();
	}

	/** Closes the oldest connection of the client that has the most, if it has more than `wantedCount`. */
	#makeRoom(wantedCount: number): boolean {
		const [client, sockets] = [...this.#byClient].reduce((most, each) => (each[1].size > most[1].size ? each : most));
		const [oldest] = sockets;
		if (oldest === undefined || sockets.size <= wantedCount) return false;

		this.#forget(client, oldest);
		oldest.destroy();
		return true;
	}

	#forget(client: string, socket: Socket): void {
		const sockets = this.#byClient.get(client);
		if (sockets?.delete(socket) !== true) return;
		this.#count--;
		if (sockets.size === 0) this.#byClient.delete(client);
	}
}
