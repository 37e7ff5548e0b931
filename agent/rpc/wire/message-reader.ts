import { DiscoError } from "../../../lib/errors.ts";
import { type Parse, ReceiveBuffer } from "../../util/stream/index.ts";

/** Limits the size of a request or reply. The limit is high because a list of keys can be long. */
const messageBytesMax = 64 * 1024 * 1024;

/** A source that delivers messages in chunks, such as `YamuxStream`. */
export interface MessageSource {
	/** Returns the next chunk that has arrived, or undefined. Never waits. */
	take(): Uint8Array | undefined;
	/**
	 * The reason why nothing more will arrive; undefined while the source is open. Chunks that have already arrived can
	 * still be taken.
	 */
	readonly endReason: DiscoError | undefined;
	/** Calls the listener whenever a chunk has arrived or the source has ended. */
	onReadable(listener: () => void): void;
}

/**
 * Reads messages synchronously from the data that has arrived, which saves an RPC call from creating a promise for each
 * header and body. Data that is not needed yet stays in the source.
 */
export class MessageReader {
	readonly #source: MessageSource;
	readonly #received = new ReceiveBuffer();

	constructor(source: MessageSource) {
		this.#source = source;
	}

	/**
	 * Returns the next value, or undefined if more data must arrive first. In that case, call it again later with the
	 * same parser. Fails with the source's `endReason`, with `STREAM_ENDED` if the source ends in the middle of a
	 * message, with `MESSAGE_TOO_LARGE`, or with any error of the parser.
	 */
	read<Value>(parse: Parse<Value>): { readonly value: Value } | undefined {
		for (;;) {
			const found = this.#received.value(parse, messageBytesMax);
			if (found !== undefined) return found;

			const chunk = this.#source.take();
			if (chunk === undefined) break;
			this.#received.push(chunk);
		}

		const { endReason } = this.#source;
		if (endReason === undefined) return undefined;
		if (this.#received.sizeBytes === 0) throw endReason;
		throw new DiscoError("STREAM_ENDED", "the peer closed the stream in the middle of a message", {
			cause: endReason,
			retryable: true,
		});
	}
}
