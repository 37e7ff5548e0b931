import type { LineConnection, LineSockets } from "./line-sockets.ts";

/**
 * The messages between the container that holds the volume (the holder) and the others (docs/internals/handover.md).
 * The other end may be a different release, so a message must never change its meaning, and unknown messages are
 * ignored.
 *
 * - `holder ID NETWORK`: the holder introduces itself.
 * - `successor`: a newer container intends to take over, and is checking its options.
 * - `release`: the newer container asks the holder to stop its programs and release the volume.
 * - `listening`: the holder's HAProxy accepts connections.
 * - `stopped`: an older container's HAProxy no longer accepts connections.
 */
type MessageType = "holder" | "successor" | "release" | "listening" | "stopped";

/**
 * A connection to another container. Each line is a message type followed by its arguments. `onChange` is called when a
 * message arrives or the connection closes.
 */
export class Peer {
	readonly #connection: LineConnection;
	readonly #received = new Map<string, readonly string[]>();

	constructor(connection: LineConnection, onChange: () => void) {
		this.#connection = connection;

		const onLine = (line: string) => {
			const [type = "", ...args] = line.split(" ");
			this.#received.set(type, args);
			onChange();
		};
		connection.read(onLine, onChange);
	}

	get isOpen(): boolean {
		return this.#connection.isOpen();
	}

	/** Returns the arguments of a message, or undefined if the other container has not sent it. */
	received(type: MessageType): readonly string[] | undefined {
		return this.#received.get(type);
	}

	send(type: MessageType, ...args: readonly string[]): void {
		this.#connection.send([type, ...args].join(" "));
	}

	close(): void {
		this.#connection.close();
	}
}

/** Connects to the holder. The connection closes by itself if no container is listening. */
export function connectToHolder(sockets: LineSockets, path: string, onChange: () => void): Peer {
	return new Peer(sockets.connect(path), onChange);
}

/**
 * Accepts connections from the other containers, and calls `greet` for each. Only the holder of the volume's lock may
 * call this.
 */
export async function acceptPeers(
	sockets: LineSockets,
	path: string,
	greet: (peer: Peer) => void,
	onChange: () => void,
) {
	const peers = new Set<Peer>();

	const server = await sockets.listen(path, (connection) => {
		const peer: Peer = new Peer(connection, () => {
			if (!peer.isOpen) peers.delete(peer);
			onChange();
		});
		peers.add(peer);
		greet(peer);
	});

	return {
		all: () => [...peers].filter(({ isOpen }) => isOpen),
		close() {
			server.close();
			for (const peer of peers) peer.close();
		},
	};
}
