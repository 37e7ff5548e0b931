import { connect } from "node:net";

const connectTimeoutMs = 3_000;

export type PortState = "open" | "closed" | "filtered" | "unknown host";

/**
 * Tries one TCP connection. "closed" means that the host refuses it, and "filtered" that the host does not respond in
 * time.
 */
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
