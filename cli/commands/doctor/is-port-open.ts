import { connect } from "node:net";

const connectTimeoutMs = 2_000;

/**
 * Returns false only if a TCP connection is refused. A timeout or any other error returns true, because it does not
 * prove that the port is closed.
 */
export function isPortOpen(host: string, port: number): Promise<boolean> {
	return new Promise((resolve) => {
		const socket = connect({ host, port });
		const finish = (open: boolean) => {
			socket.destroy();
			resolve(open);
		};

		socket.setTimeout(connectTimeoutMs, () => finish(true));
		socket.on("connect", () => finish(true));
		socket.on("error", (error: NodeJS.ErrnoException) => finish(error.code !== "ECONNREFUSED"));
	});
}
