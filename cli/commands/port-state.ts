import { connect } from "node:net";

const connectMsMax = 3_000;

export type PortState = "open" | "closed" | "filtered" | "unknown host";

/**
 * Tries one TCP connection. "closed" means that the host refuses it, and "filtered" that the host does not respond in
 * time.
 */
export function portState(host: string, port: number): Promise<PortState> {
	return new Promise((resolve) => {
		const socket = connect({ host, port });
		const end = (state: PortState) => {
			socket.destroy();
			resolve(state);
		};

		socket.setTimeout(connectMsMax, () => end("filtered"));
		socket.on("connect", () => end("open"));
		socket.on("error", ({ code }: NodeJS.ErrnoException) => {
			if (code === "ECONNREFUSED") end("closed");
			else if (code === "ENOTFOUND" || code === "EAI_AGAIN") end("unknown host");
			else end("filtered");
		});
	});
}
