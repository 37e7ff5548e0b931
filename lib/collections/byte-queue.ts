/** Shorter chunks are merged, because each chunk costs a few hundred bytes of memory in addition to its content. */
const smallChunkBytes = 1024;
const blockBytes = 4 * smallChunkBytes;

/**
 * Collects the chunks of a stream. It merges small chunks into blocks, so that a limit on the bytes also limits the
 * memory, however the sender splits them. The first chunk and large chunks are kept without a copy, so the caller must
 * not modify them.
 */
export class ByteQueue {
	#pieces: Uint8Array[] = [];
	/** The merged small chunks that follow `#pieces`. */
	#block: Uint8Array | undefined;
	#blockUsedBytes = 0;
	#sizeBytes = 0;

	get sizeBytes(): number {
		return this.#sizeBytes;
	}

	push(chunk: Uint8Array): void {
		if (chunk.length === 0) return;

		const isFirst = this.#sizeBytes === 0;
		this.#sizeBytes += chunk.length;
		if (isFirst || chunk.length >= smallChunkBytes) {
			this.#closeBlock();
			this.#pieces.push(chunk);
			return;
		}

		if (this.#blockUsedBytes + chunk.length > blockBytes) this.#closeBlock();
		this.#block ??= new Uint8Array(blockBytes);
		this.#block.set(chunk, this.#blockUsedBytes);
		this.#blockUsedBytes += chunk.length;
	}

	/** Removes and returns the oldest piece, or undefined if the queue is empty. */
	shift(): Uint8Array | undefined {
		if (this.#pieces.length === 0) this.#closeBlock();

		const piece = this.#pieces.shift();
		this.#sizeBytes -= piece?.length ?? 0;
		return piece;
	}

	/** Removes all bytes, and returns them in pieces. */
	takePieces(): Uint8Array[] {
		this.#closeBlock();

		const pieces = this.#pieces;
		this.#pieces = [];
		this.#sizeBytes = 0;
		return pieces;
	}

	/** Removes all bytes, and returns them in one buffer. A single buffer is not copied. */
	takeAll(): Buffer {
		const pieces = this.takePieces();
		const [first] = pieces;
		return pieces.length === 1 && Buffer.isBuffer(first) ? first : Buffer.concat(pieces);
	}

	#closeBlock(): void {
		if (this.#block === undefined) return;

		// Copy the used part, so that a block that is nearly empty does not stay in memory.
		this.#pieces.push(this.#block.slice(0, this.#blockUsedBytes));
		this.#block = undefined;
		this.#blockUsedBytes = 0;
	}
}
