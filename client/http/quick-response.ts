import { ByteQueue } from "../../lib/collections/byte-queue.ts";

/**
 * The result of parsing the bytes so far.
 *
 * - `incomplete`: more bytes are needed.
 * - `complete`: the whole response has been parsed.
 * - `unusual`: this parser does not support the response's format.
 * - `too large`: the body exceeds the size limit.
 */
export type ParseProgress = "incomplete" | "complete" | "unusual" | "too large";

/**
 * The part of the response that the parser expects next.
 *
 * - `head`: the status line and the headers. A response without a body stays in this state.
 * - `body`: a body with a Content-Length.
 * - `chunk size`: the line with the size of the next chunk.
 * - `chunk`: the data of a chunk.
 * - `chunk end`: the line break after a chunk.
 * - `final line`: the empty line after the last chunk, whose size is 0.
 */
type ParserState = "head" | "body" | "chunk size" | "chunk" | "chunk end" | "final line";

const headBytesMax = 16_384;
/** Maximum length of the line with a chunk's size. */
const chunkLineMax = 16;
const statusLinePrefix = "HTTP/1.1 ";
/** Matches a status line followed by `name: value` header lines. */
const headPattern = /^HTTP\/1\.1 ([2-5]\d\d)(?: [^\r\n]*)?(?:\r\n[\w-]+:[^\r\n]*)*$/;
/** Matches the line that begins a chunk, and captures the chunk's size in hexadecimal. */
const chunkSizePattern = /^([\da-f]{1,10})\r\n$/i;
const lineFeed = 0x0a;
const headEnd = Buffer.from("\r\n\r\n");

/**
 * Parses a typical HTTP/1.1 response: each header appears once, and the body either has a Content-Length or is chunked.
 * Anything else is reported as `unusual`, so that the caller can fall back to `node:http`.
 */
export class QuickResponse {
	status = 0;
	readonly headers: Record<string, string> = Object.create(null);
	/** Whether the connection can be reused. */
	keepsAlive = true;

	readonly #bytesMax: number;
	/** The bytes of the head that have arrived so far, if it spans several reads. */
	#partialHead: Buffer | undefined;
	#state: ParserState = "head";
	/** Bytes of the body or of the current chunk that have not arrived yet. */
	#remainingBytes = 0;
	/** The part of a chunk framing line that has arrived so far. */
	#line = "";
	readonly #bodyParts = new ByteQueue();
	#body: Buffer | undefined;

	constructor(bytesMax: number) {
		this.#bytesMax = bytesMax;
	}

	/** Returns the body. Call it only when the response is complete. */
	body(): Buffer {
		this.#body ??= this.#bodyParts.takeAll();
		return this.#body;
	}

	/** Parses the next bytes. They are copied, so the caller can reuse the buffer. */
	push(received: Buffer): ParseProgress {
		let data = received;
		let offset = 0;

		if (this.#state === "head") {
			if (this.#partialHead !== undefined) data = Buffer.concat([this.#partialHead, received]);
			const end = data.indexOf(headEnd);
			if (end < 0) {
				this.#partialHead = this.#partialHead === undefined ? Buffer.from(data) : data;
				const isHttp = data.toString("latin1", 0, statusLinePrefix.length) === statusLinePrefix.slice(0, data.length);
				return isHttp && data.length <= headBytesMax ? "incomplete" : "unusual";
			}

			if (!this.#readHead(data.toString("latin1", 0, end))) return "unusual";
			offset = end + headEnd.length;
		}

		return this.#readBody(data, offset);
	}

	/**
	 * Parses the status line and the headers, and determines how the body is framed. Returns false if they are
	 * unsupported.
	 */
	#readHead(text: string): boolean {
		const status = headPattern.exec(text)?.[1];
		if (status === undefined) return false;
		this.status = Number(status);

		for (let offset = text.indexOf("\r\n"); offset >= 0; ) {
			const colon = text.indexOf(":", offset);
			const end = text.indexOf("\r\n", colon);
			const name = text.slice(offset + 2, colon).toLowerCase();
			// Leave repeated headers and cookies to `node:http`, which merges repeated headers and returns cookies as a list.
			if (this.headers[name] !== undefined || name === "set-cookie") return false;
			this.headers[name] = text.slice(colon + 1, end < 0 ? undefined : end).trim();
			offset = end;
		}

		const { connection, "content-length": length, "transfer-encoding": encoding } = this.headers;
		this.keepsAlive = connection === undefined || connection.toLowerCase() === "keep-alive";

		// These statuses never have a body.
		if (this.status === 204 || this.status === 304) return length === undefined && encoding === undefined;
		if (encoding !== undefined) {
			this.#state = "chunk size";
			return encoding === "chunked" && length === undefined;
		}

		this.#state = "body";
		this.#remainingBytes = Number(length);
		return length !== undefined && /^\d{1,15}$/.test(length);
	}

	/** Parses as much of the body as `data` contains, starting at the offset `from`. */
	#readBody(data: Buffer, from: number): ParseProgress {
		let offset = from;
		for (;;) {
			// The state is still `head` if the response has no body.
			if (this.#state === "head") return this.#complete(data, offset);

			if (this.#state === "body" || this.#state === "chunk") {
				if (this.#bodyParts.sizeBytes + this.#remainingBytes > this.#bytesMax) return "too large";
				offset += this.#appendBodyBytes(data, offset);

				if (this.#remainingBytes > 0) return "incomplete";
				if (this.#state === "body") return this.#complete(data, offset);
				this.#state = "chunk end";
			}

			// In all remaining states, the next item is a line of the chunked encoding.
			const lineEnd = data.indexOf(lineFeed, offset);
			this.#line += data.toString("latin1", offset, lineEnd < 0 ? data.length : lineEnd + 1);
			if (this.#line.length > chunkLineMax) return "unusual";
			if (lineEnd < 0) return "incomplete";
			offset = lineEnd + 1;

			const line = this.#line;
			this.#line = "";

			if (this.#state === "chunk size") {
				const size = chunkSizePattern.exec(line)?.[1];
				if (size === undefined) return "unusual";
				this.#remainingBytes = Number.parseInt(size, 16);
				this.#state = this.#remainingBytes === 0 ? "final line" : "chunk";
			} else {
				// The states `chunk end` and `final line` both expect an empty line.
				if (line !== "\r\n") return "unusual";
				if (this.#state === "final line") return this.#complete(data, offset);
				this.#state = "chunk size";
			}
		}
	}

	/** Copies the bytes that belong to the body or the current chunk, starting at `offset`, and returns their count. */
	#appendBodyBytes(data: Buffer, offset: number): number {
		const part = data.subarray(offset, offset + this.#remainingBytes);
		this.#bodyParts.push(Buffer.from(part));
		this.#remainingBytes -= part.length;
		return part.length;
	}

	/** Completes the response. Any bytes after it are unexpected and make the connection unusable. */
	#complete(data: Buffer, offset: number): ParseProgress {
		if (offset < data.length) this.keepsAlive = false;
		return "complete";
	}
}
