import { connect, createServer, type Server, type Socket } from "node:net";

/** A port that forwards to an agent, and can be closed and opened as if the agent had stopped and returned. */
export interface Gate {
	readonly address: string;
	up(): Promise<void>;
	down(): Promise<void>;
}

/** Creates a closed gate to `address`. */
export function createGate(address: string): Gate {
	const [host = "", targetPort = ""] = address.split(":");
	const sockets = new Set<Socket>();
	let server: Server | undefined;

	// Use a port below both the `freePort` range and the ephemeral range.
	const port = 10_000 + (process.pid % 10_000);

	return {
		address: `${host}:${port}`,
		async up() {
			server = createServer((incoming) => {
				const outgoing = connect(Number(targetPort), host);
				for (const socket of [incoming, outgoing]) {
					sockets.add(socket);
					socket.on("error", () => {}).on("close", () => sockets.delete(socket));
				}
				incoming.pipe(outgoing).pipe(incoming);
			});
			await new Promise<void>((resolve, reject) => {
				server?.once("error", reject).listen(port, host, resolve);
			});
		},
		async down() {
			for (const socket of sockets) socket.destroy();
			await new Promise((resolve) => server?.close(resolve) ?? resolve(undefined));
			server = undefined;
		},
	};
}
