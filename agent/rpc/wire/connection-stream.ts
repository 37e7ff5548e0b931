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
	#endReason: DiscoError | undefined;
	#readableListener: () => void = () => undefined;

	constructor(connection: Connection) {
		this.#connection = connection;
		this.#chunks = connection.incoming[Symbol.asyncIterator]();
		void this.#readNextChunk();
	}

	get endReason(): DiscoError | undefined {
		return this.#endReason;
	}

	take(): Uint8Array | undefined {
		const chunk = this.#chunk;
		this.#chunk = undefined;
		if (chunk !== undefined) void this.#readNextChunk();
		return chunk;
	}

	onReadable(listener: () => void): void {
		this.#readableListener = listener;
	}

	write(bytes: Uint8Array): Promise<void> {
		return this.#connection.write(bytes);
	}

	close(): Promise<void> {
		return this.#connection.close();
	}

	async #readNextChunk(): Promise<void> {
		try {
			const next = await this.#chunks.next();
			if (next.done === true) this.#endReason = connectionLost("the peer closed the connection");
			else this.#chunk = next.value;
		} catch (error) {
			this.#endReason = error instanceof DiscoError ? error : connectionLost(errorMessage(error));
		}
		this.#readableListener();
	}
}

function connectionLost(reason: string): DiscoError {
	return new DiscoError("CONNECTION_LOST", reason, { retryable: true });
}
