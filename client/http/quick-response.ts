/** How much of a response has been parsed. `unusual` means that this parser does not support the response's format. */
export type Progress = "incomplete" | "complete" | "unusual" | "too large";

const headBytesMax = 16_384;
const chunkLineMax = 16;
const version = "HTTP/1.1 ";
/** Matches a status line followed by `name: value` header lines. */
const usualHead = /^HTTP\/1\.1 ([2-5]\d\d)(?: [^\r\n]*)?(?:\r\n[\w-]+:[^\r\n]*)*$/;
const [lineFeed, headEnd] = [10, Buffer.from("\r\n\r\n")];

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
	#head: Buffer | undefined;
	#state: "head" | "body" | "size" | "chunk" | "chunk end" | "last" = "head";
	/** Bytes of the body or of the current chunk that have not arrived yet. */
	#remainingBytes = 0;
	/** The part of a chunk framing line that has arrived so far. */
	#line = "";
	readonly #parts: Buffer[] = [];
	#sizeBytes = 0;

	constructor(bytesMax: number) {
		this.#bytesMax = bytesMax;
	}

	body(): Buffer {
		return this.#parts.length === 1 ? (this.#parts[0] as Buffer) : Buffer.concat(this.#parts, this.#sizeBytes);
	}

	/** Parses the next bytes. They are copied, so the caller can reuse the buffer. */
	push(received: Buffer): Progress {
		let data = received;
		let at = 0;

		if (this.#state === "head") {
			if (this.#head !== undefined) data = Buffer.concat([this.#head, received]);
			const end = data.indexOf(headEnd);
			if (end < 0) {
				this.#head = this.#head === undefined ? Buffer.from(data) : data;
				const isHttp = data.toString("latin1", 0, version.length) === version.slice(0, data.length);
				return isHttp && data.length <= headBytesMax ? "incomplete" : "unusual";
			}

			if (!this.#readHead(data.toString("latin1", 0, end))) return "unusual";
			at = end + headEnd.length;
		}

		return this.#readBody(data, at);
	}

	#readHead(text: string): boolean {
		const status = usualHead.exec(text)?.[1];
		if (status === undefined) return false;
		this.status = Number(status);

		for (let at = text.indexOf("\r\n"); at >= 0; ) {
			const colon = text.indexOf(":", at);
			const end = text.indexOf("\r\n", colon);
			const name = text.slice(at + 2, colon).toLowerCase();
			// `node:http` returns cookies as a list.
			if (this.headers[name] !== undefined || name === "set-cookie") return false;
			this.headers[name] = text.slice(colon + 1, end < 0 ? undefined : end).trim();
			at = end;
		}

		const { connection, "content-length": length, "transfer-encoding": encoding } = this.headers;
		this.keepsAlive = connection === undefined || connection.toLowerCase() === "keep-alive";

		if (this.status === 204 || this.status === 304) return length === undefined && encoding === undefined;
		if (encoding !== undefined) {
			this.#state = "size";
			return encoding === "chunked" && length === undefined;
		}

		this.#state = "body";
		this.#remainingBytes = Number(length);
		return length !== undefined && /^\d{1,15}$/.test(length);
	}

	#readBody(data: Buffer, from: number): Progress {
		let at = from;
		for (;;) {
			if (this.#state === "head") return this.#end(data, at);

			if (this.#state === "body" || this.#state === "chunk") {
				if (this.#sizeBytes + this.#remainingBytes > this.#bytesMax) return "too large";
				const part = data.subarray(at, at + this.#remainingBytes);
				this.#parts.push(Buffer.from(part));
				this.#sizeBytes += part.length;
				this.#remainingBytes -= part.length;
				at += part.length;

				if (this.#remainingBytes > 0) return "incomplete";
				if (this.#state === "body") return this.#end(data, at);
				this.#state = "chunk end";
			}

			const lineEnd = data.indexOf(lineFeed, at);
			this.#line += data.toString("latin1", at, lineEnd < 0 ? data.length : lineEnd + 1);
			if (this.#line.length > chunkLineMax) return "unusual";
			if (lineEnd < 0) return "incomplete";
			at = lineEnd + 1;

			const line = this.#line;
			this.#line = "";

			if (this.#state === "size") {
				const size = /^([\da-f]{1,10})\r\n$/i.exec(line)?.[1];
				if (size === undefined) return "unusual";
				this.#remainingBytes = Number.parseInt(size, 16);
				this.#state = this.#remainingBytes === 0 ? "last" : "chunk";
			} else {
				if (line !== "\r\n") return "unusual";
				if (this.#state === "last") return this.#end(data, at);
				this.#state = "size";
			}
		}
	}

	/** Completes the response. Any bytes after it are unexpected and make the connection unusable. */
	#end(data: Buffer, at: number): Progress {
		if (at < data.length) this.keepsAlive = false;
		return "complete";
	}
}
