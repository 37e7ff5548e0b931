import type { Connection } from "../../../lib/env/index.ts";
import { DiscoError, errorMessage } from "../../../lib/errors.ts";
import type { ServedStream } from "./serve-rpc.ts";

/**
 * Presents a connection without multiplexing as one stream of RPC calls. It buffers a single chunk, and reads the next
 * one only after that chunk has been taken, so that a slow reader applies backpressure.
 */
export class ConnectionStream implements ServedStream {
	readonly #connection: Connection;
	readonly #chunks: AsyncIterator<Uint8Array>;
	#chunk: Uint8Array | undefined;
	#ending: DiscoError | undefined;
	#notify: () => void = () => undefined;

	constructor(connection: Connection) {
		this.#connection = connection;
		this.#chunks = connection.incoming[Symbol.asyncIterator]();
		void this.#fetch();
	}

	get ending(): DiscoError | undefined {
		return this.#ending;
	}

	take(): Uint8Array | undefined {
		const taken = this.#chunk;
		this.#chunk = undefined;
		if (taken !== undefined) void this.#fetch();
		return taken;
	}

	onReadable(listener: () => void): void {
		this.#notify = listener;
	}

	write(bytes: Uint8Array): Promise<void> {
		return this.#connection.write(bytes);
	}

	close(): Promise<void> {
		return this.#connection.close();
	}

	async #fetch(): Promise<void> {
		try {
			const next = await this.#chunks.next();
			if (next.done === true) this.#ending = connectionLost("the peer closed the connection");
			else this.#chunk = next.value;
		} catch (error) {
			this.#ending = error instanceof DiscoError ? error : connectionLost(errorMessage(error));
		}
		this.#notify();
	}
}

function connectionLost(reason: string): DiscoError {
	return new DiscoError("CONNECTION_LOST", reason, { retryable: true });
}
