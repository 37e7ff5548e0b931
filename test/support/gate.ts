import { once } from "node:events";
import { connect, createServer, type Server, type Socket } from "node:net";

/** A port that forwards to a server, and can be closed and opened as if the server had stopped and returned. */
export interface Gate {
	readonly address: string;
	up(): Promise<void>;
	down(): Promise<void>;
	/** While this is on, each response ends halfway, together with its connection. */
	cutResponses(isOn: boolean): void;
}

/** Returns where a gate to `address` connects and listens, and its own address. */
function locate(address: string) {
	const path = address.match(/^unix:\/\/(.*)/)?.[1];
	if (path !== undefined) return { target: { path }, own: { path: `${path}.gate` }, address: `${address}.gate` };

	const [host = "", targetPort = ""] = address.split(":");
	// Use a port below both the `freePort` range and the ephemeral range.
	const port = 10_000 + (process.pid % 10_000);
	return { target: { host, port: Number(targetPort) }, own: { host, port }, address: `${host}:${port}` };
}

/** Creates a closed gate to `HOST:PORT` or `unix://PATH`. */
export function createGate(targetAddress: string): Gate {
	const { target, own, address } = locate(targetAddress);
	const sockets = new Set<Socket>();
	let server: Server | undefined;
	let isCutting = false;

	function forward(incoming: Socket): void {
		const outgoing = connect(target);
		for (const socket of [incoming, outgoing]) {
			sockets.add(socket);
			socket.on("error", () => {}).on("close", () => sockets.delete(socket));
		}
		incoming.pipe(outgoing);
		incoming.on("close", () => outgoing.end());
		outgoing.on("end", () => incoming.end());
		outgoing.on("data", (data) => {
			if (!isCutting) return void incoming.write(data);

			// A response's head stays whole, so that the client has begun to read the body.
			const bodyStart = data.includes("\r\n\r\n") ? data.indexOf("\r\n\r\n") + 4 : 0;
			incoming.end(data.subarray(0, (bodyStart + data.length) >> 1));
			outgoing.destroy();
		});
	}

	return {
		address,
		async up() {
			server = createServer(forward).listen(own);
			await once(server, "listening");
		},
		async down() {
			for (const socket of sockets) socket.destroy();
			await new Promise((resolve) => server?.close(resolve) ?? resolve(undefined));
			server = undefined;
		},
		cutResponses(isOn) {
			isCutting = isOn;
		},
	};
}
