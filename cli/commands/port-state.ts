import { connect } from "node:net";

const connectMsMax = 3_000;

export type PortState = "open" | "closed" | "filtered" | "unknown host";

/** Connects once. "closed" means that the host refuses the connection, "filtered" that it does not answer in time. */
export function portState(host: string, port: number): Promise<PortState> {
	return new Promise((resolve) => {
		const socket = connect({ host, port });
		const end = (state: PortState) => {
			socket.destroy();
			resolve(state);
		};
		socket.setTimeout(connectMsMax, () => end("filtered"));
		socket.on("connect", () => end("open"));
		socket.on("error", ({ code }: NodeJS.ErrnoException) =>
			end(
				code === "ECONNREFUSED" ? "closed" : code === "ENOTFOUND" || code === "EAI_AGAIN" ? "unknown host" : "filtered",
			),
		);
	});
}
