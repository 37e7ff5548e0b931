import { connect } from "node:net";

const connectMsMax = 2_000;

/**
 * Returns false only if a TCP connection is refused. A timeout or any other error returns true, because it does not
 * prove that the port is closed.
 */
export function isOpen(host: string, port: number): Promise<boolean> {
	return new Promise((resolve) => {
		const socket = connect({ host, port });
		const end = (open: boolean) => {
			socket.destroy();
			resolve(open);
		};

		socket.setTimeout(connectMsMax, () => end(true));
		socket.on("connect", () => end(true));
		socket.on("error", (error: NodeJS.ErrnoException) => end(error.code !== "ECONNREFUSED"));
	});
}
