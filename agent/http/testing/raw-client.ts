import { connect, type Socket } from "node:net";

/** Returns the text of a request. `headers` must consist of complete lines. */
export const request = (line: string, headers = "", body = "") =>
	`${line} HTTP/1.1\r\nHost: x\r\n${headers}${body === "" ? "" : `Content-Length: ${Buffer.byteLength(body)}\r\n`}\r\n${body}`;

/** Sends requests on a single connection and reads one response for each, with the date masked. */
export class RawClient {
	readonly #socket: Socket;
	#received = Buffer.alloc(0);
	#wake: () => void = () => {};
	#ended = false;

	/** `address` is a port on this machine or the path of a Unix socket. */
	constructor(address: number | string) {
		this.#socket = typeof address === "string" ? connect(address) : connect(address, "127.0.0.1");
		this.#socket.on("data", (chunk: Buffer) => {
			this.#received = Buffer.concat([this.#received, chunk]);
			this.#wake();
		});

		const end = () => {
			this.#ended = true;
			this.#wake();
		};
		this.#socket.on("close", end).on("error", end);
	}

	send(text: string): this {
		this.#socket.write(text, "utf8");
		return this;
	}

	/**
	 * Returns the next response as text. If the connection ends first, returns `ended: ` followed by the remaining data.
	 */
	async readResponse(): Promise<string> {
		for (;;) {
			const headEnd = this.#received.indexOf("\r\n\r\n");
			const head = this.#received.toString("latin1", 0, Math.max(0, headEnd));
			const size = headEnd + 4 + Number(/^content-length: (\d+)/im.exec(head)?.[1] ?? 0);
			if (headEnd >= 0 && this.#received.length >= size) {
				const response = this.#received.toString("latin1", 0, size);
				this.#received = this.#received.subarray(size);
				return response.replace(/^Date: .{29}/m, "Date: then");
			}

			if (this.#ended) return `ended: ${this.#received.toString("latin1")}`;
			await new Promise<void>((resolve) => {
				this.#wake = resolve;
			});
		}
	}

	/** Disconnects abruptly. */
	destroy(): void {
		this.#socket.destroy();
	}
}

/**
 * Sends a request and resets the connection, so that the server reads the request after the client has disconnected.
 */
export function sendAndReset(port: number, text: string): Promise<void> {
	return new Promise((resolve) => {
		const socket = connect(port, "127.0.0.1", () => {
			socket.write(text);
			socket.resetAndDestroy();
		});
		socket.on("error", () => {}).on("close", () => resolve());
	});
}
