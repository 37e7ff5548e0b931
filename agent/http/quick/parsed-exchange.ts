import { type IncomingHttpHeaders, STATUS_CODES } from "node:http";
import { assert } from "../../../lib/errors.ts";
import type { EncodedBody } from "../wire/encode-body.ts";
import type { Exchange } from "../wire/exchange.ts";
import type { ReadBody } from "../wire/read-body.ts";
import type { QuickRequest } from "./quick-request.ts";

/**
 * The base class for exchanges (a request and the means to respond to it) whose request has been parsed completely in
 * advance, including its body.
 */
export abstract class ParsedExchange implements Exchange {
	protected readonly request: QuickRequest;
	#onGone: (() => void) | undefined;
	isGone = false;

	constructor(request: QuickRequest) {
		this.request = request;
	}

	abstract get remoteAddress(): string;
	abstract get remotePort(): number;
	abstract respond(status: number, headers: readonly string[], body: EncodedBody | undefined): void;

	get method(): string {
		return this.request.method;
	}

	get url(): string {
		return this.request.url;
	}

	get headers(): IncomingHttpHeaders {
		return this.request.head.headers;
	}

	body(sizeMax: number): ReadBody | undefined {
		const { hasBody, body } = this.request;
		if (!hasBody) return undefined;
		return { bytes: body.length > sizeMax ? new Uint8Array() : body, size: body.length };
	}

	get bodyStream(): AsyncIterable<Uint8Array> {
		throw new Error("quick routes cannot stream the request body");
	}

	onGone(listener: (() => void) | undefined): void {
		this.#onGone = listener;
	}

	/** Records that the client has disconnected, and calls the `onGone` listener. */
	markGone(): void {
		this.isGone = true;
		this.#onGone?.();
	}

	stream(_status: number, _headers: readonly string[], _pieces: AsyncIterable<Uint8Array | string>): Promise<void> {
		throw new Error("quick routes cannot stream the response");
	}
}

/**
 * Returns the status line and headers of a response. `headers` alternates names and values. The head is not complete
 * yet: the connection appends `Date`, the keep-alive headers and the empty line.
 */
export function formatHead(status: number, headers: readonly string[]): string {
	let head = `HTTP/1.1 ${status} ${STATUS_CODES[status] ?? ""}\r\n`;
	for (let at = 0; at < headers.length; at += 2) {
		const value = headers[at + 1] as string;
		assert(!invalidHeaderCharacter.test(value), () => `header ${headers[at]} must contain only valid characters`);
		head += `${headers[at]}: ${value}\r\n`;
	}
	return head;
}

/** Characters that node:http does not allow in headers. */
const invalidHeaderCharacter = /[^\t\x20-\x7e\x80-\xff]/;
