import { DiscoError } from "../../../lib/errors.ts";
import { type Parse, Received } from "../../util/stream/index.ts";

/** Limits the size of a request or answer. The limit is high because a list of keys may be long. */
const messageBytesMax = 64 * 1024 * 1024;

/** A source of messages, chunk by chunk. `YamuxStream` is one. */
export interface MessageSource {
	/** Returns the next chunk that has arrived, or undefined. Never waits. */
	take(): Uint8Array | undefined;
	/** The reason why nothing more will arrive; undefined while the source is open. Chunks that have already arrived can still be taken. */
	readonly ending: DiscoError | undefined;
	/** Calls the listener whenever a chunk has arrived or the source has ended. */
	onReadable(listener: () => void): void;
}

/**
 * Reads messages without waiting, so that a call does not need a promise for each of its steps. Data that is not needed yet stays in
 * the source.
 */
export class MessageReader {
	readonly #source: MessageSource;
	readonly #received = new Received();

	constructor(source: MessageSource) {
		this.#source = source;
	}

	/**
	 * Returns the next value, or undefined if more data must arrive first; then call it again with the same parser. Fails with the
	 * source's ending, with `STREAM_ENDED` if the source ends within a message, with `MESSAGE_TOO_LARGE`, and as the parser does.
	 */
	read<Value>(parse: Parse<Value>): { readonly value: Value } | undefined {
		for (;;) {
			const found = this.#received.value(parse, messageBytesMax);
			if (found !== undefined) return found;
			const chunk = this.#source.take();
			if (chunk === undefined) break;
			this.#received.push(chunk);
		}
		const { ending } = this.#source;
		if (ending === undefined) return undefined;
		if (this.#received.sizeBytes === 0) throw ending;
		throw new DiscoError("STREAM_ENDED", "the peer ended the stream within a message", {
			cause: ending,
			retryable: true,
		});
	}
}
