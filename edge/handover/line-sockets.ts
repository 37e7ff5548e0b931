import { once } from "node:events";
import { rmSync } from "node:fs";
import { connect, createServer, type Socket } from "node:net";
import { createInterface } from "node:readline";

/** A connection that carries lines of text. */
export interface LineConnection {
	isOpen(): boolean;
	/** Starts reading. `onClose` may be called more than once. */
	read(onLine: (line: string) => void, onClose: () => void): void;
	/** Does nothing if the connection is closed. */
	send(line: string): void;
	close(): void;
}

/** The Unix sockets through which the containers that share a volume talk to each other. */
export interface LineSockets {
	/** The connection closes by itself if nothing is listening. */
	connect(path: string): LineConnection;
	/** Replaces any socket at this path. */
	listen(path: string, onConnection: (connection: LineConnection) => void): Promise<{ close(): void }>;
}

export const nodeLineSockets: LineSockets = {
	connect: (path) => toLineConnection(connect(path)),
	async listen(path, onConnection) {
		rmSync(path, { force: true });
		const server = createServer((socket) => onConnection(toLineConnection(socket)));
		await once(server.listen(path), "listening");
		return server;
	},
};

function toLineConnection(socket: Socket): LineConnection {
	return {
		isOpen: () => !socket.destroyed,
		read(onLine, onClose) {
			// An error means that the other container has exited, which callers see through `isOpen`.
			socket.on("error", onClose).on("close", onClose);
			createInterface({ input: socket }).on("error", onClose).on("line", onLine);
		},
		send(line) {
			if (socket.writable) socket.write(`${line}\n`);
		},
		close: () => void socket.destroy(),
	};
}
