import { once } from "node:events";
import { rmSync } from "node:fs";
import { connect, createServer, type Socket } from "node:net";
import { createInterface } from "node:readline";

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
	readonly #socket: Socket;
	readonly #received = new Map<string, readonly string[]>();

	constructor(socket: Socket, onChange: () => void) {
		this.#socket = socket;
		// An error means that the other container has exited, which callers see through `isOpen`.
		socket.on("error", onChange).on("close", onChange);
		createInterface({ input: socket })
			.on("error", onChange)
			.on("line", (line) => {
				const [type = "", ...args] = line.split(" ");
				this.#received.set(type, args);
				onChange();
			});
	}

	get isOpen(): boolean {
		return !this.#socket.destroyed;
	}

	/** Returns the arguments of a message, or undefined if the other container has not sent it. */
	received(type: MessageType): readonly string[] | undefined {
		return this.#received.get(type);
	}

	send(type: MessageType, ...args: readonly string[]): void {
		if (this.#socket.writable) this.#socket.write(`${[type, ...args].join(" ")}\n`);
	}

	close(): void {
		this.#socket.destroy();
	}
}

/** Connects to the holder. The connection closes by itself if no container is listening. */
export function connectToHolder(path: string, onChange: () => void): Peer {
	return new Peer(connect(path), onChange);
}

/**
 * Accepts connections from the other containers, and calls `greet` for each. Only the holder of the volume's lock may
 * call this.
 */
export async function acceptPeers(path: string, greet: (peer: Peer) => void, onChange: () => void) {
	const peers = new Set<Peer>();

	rmSync(path, { force: true });
	const server = createServer((socket) => {
		const peer = new Peer(socket, onChange);
		peers.add(peer);
		socket.once("close", () => peers.delete(peer));
		greet(peer);
	});
	await once(server.listen(path), "listening");

	return {
		all: () => [...peers].filter(({ isOpen }) => isOpen),
		close() {
			server.close();
			for (const peer of peers) peer.close();
		},
	};
}
