import { DiscoError, errorCode } from "../../../lib/errors.ts";

/**
 * Reads one value at `offset`. Returns the value and the position after it; throws `MSGPACK_TRUNCATED` if the value is
 * not complete yet.
 */
export type Parse<Value> = (
	buffer: Uint8Array,
	offset: number,
) => { readonly value: Value; readonly endOffset: number };

const emptyBytes = new Uint8Array();

/** Buffers the bytes of a stream that have arrived but have not been read yet. */
export class ReceiveBuffer {
	/** The unread bytes start at `#offset`. */
	#buffer: Uint8Array = emptyBytes;
	/** The memory that backs `#buffer`. It can have free space at its end. */
	#storage: Uint8Array = emptyBytes;
	#at = 0;

	get sizeBytes(): number {
		return this.#buffer.length - this.#at;
	}

	/** Appends a chunk. If no unread bytes are buffered, the chunk is used without copying. Chunks are never modified. */
	push(chunk: Uint8Array): void {
		if (this.sizeBytes > 0) this.#append(chunk);
		else {
			this.#storage = chunk;
			this.#buffer = chunk;
			this.#at = 0;
		}
	}

	/** Returns a view of the next bytes, at most `countMax`; it is valid until the next `push`. */
	take(countMax: number): Uint8Array {
		const taken = this.#buffer.subarray(this.#at, this.#at + countMax);
		this.#moveTo(this.#at + taken.length);
		return taken;
	}

	/**
	 * Returns the next value, or undefined if it is not complete yet. Fails with the errors of `parse`, and with
	 * `MESSAGE_TOO_LARGE` if an incomplete value exceeds `bytesMax` bytes.
	 */
	value<Value>(parse: Parse<Value>, bytesMax: number): { readonly value: Value } | undefined {
		if (this.sizeBytes > 0) {
			try {
				const parsed = parse(this.#buffer, this.#at);
				this.#moveTo(parsed.endOffset);
				return parsed;
			} catch (error) {
				if (errorCode(error) !== "MSGPACK_TRUNCATED") throw error;
			}
		}

		if (this.sizeBytes <= bytesMax) return undefined;
		throw new DiscoError("MESSAGE_TOO_LARGE", `a message is larger than ${bytesMax} bytes; closing the connection`);
	}

	/**
	 * Advances the read position. Releases the buffer once all of it has been read, because a stream may wait minutes for
	 * its next message.
	 */
	#moveTo(offset: number): void {
		this.#at = offset;
		if (offset === this.#buffer.length) this.push(emptyBytes);
	}

	/**
	 * Copies a chunk to the end of the unread bytes. If the storage is too small, it is replaced by one of twice the
	 * needed size, so that a long message is not copied again for each chunk.
	 */
	#append(chunk: Uint8Array): void {
		const end = this.#buffer.length;
		const neededBytes = this.sizeBytes + chunk.length;

		if (end + chunk.length <= this.#storage.length) {
			this.#storage.set(chunk, end);
			this.#buffer = this.#storage.subarray(0, end + chunk.length);
			return;
		}

		this.#storage = new Uint8Array(2 * neededBytes);
		this.#storage.set(this.#buffer.subarray(this.#at));
		this.#storage.set(chunk, this.sizeBytes);
		this.#buffer = this.#storage.subarray(0, neededBytes);
		this.#at = 0;
	}
}
