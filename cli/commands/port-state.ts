import { connect } from "node:net";

const connectTimeoutMs = 3_000;

/**
 * - `open`: the connection was accepted.
 * - `closed`: the host refused the connection.
 * - `filtered`: the host did not respond in time or cannot be reached, often because of a firewall.
 * - `unknown host`: the host name cannot be resolved.
 */
export type PortState = "open" | "closed" | "filtered" | "unknown host";

/** Tests a port by opening one TCP connection. */
export function portState(host: string, port: number): Promise<PortState> {
	return new Promise((resolve) => {
		const socket = connect({ host, port });
		const finish = (state: PortState) => {
			socket.destroy();
			resolve(state);
		};

		socket.setTimeout(connectTimeoutMs, () => finish("filtered"));
		socket.on("connect", () => finish("open"));
		socket.on("error", ({ code }: NodeJS.ErrnoException) => {
			if (code === "ECONNREFUSED") finish("closed");
			else if (code === "ENOTFOUND" || code === "EAI_AGAIN") finish("unknown host");
			else finish("filtered");
		});
	});
}
