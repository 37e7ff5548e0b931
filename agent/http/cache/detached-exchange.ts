import type { IncomingHttpHeaders } from "node:http";
import type { EncodedBody } from "../wire/encode-body.ts";
import type { Exchange } from "../wire/exchange.ts";

/**
 * A copy of a client's GET request that is detached from its connection. It keeps running if that client disconnects,
 * and passes its response on to all clients that share it.
 */
export abstract class DetachedExchange implements Exchange {
	readonly method = "GET";
	readonly url: string;
	readonly headers: IncomingHttpHeaders;
	readonly remoteAddress: string;
	readonly remotePort: number;
	isGone = false;
	#onGone: (() => void) | undefined;

	constructor(client: Exchange, headers = client.headers) {
		this.url = client.url;
		this.headers = headers;
		this.remoteAddress = client.remoteAddress;
		this.remotePort = client.remotePort;
	}

	abstract respond(status: number, headers: readonly string[], body: EncodedBody | undefined): void;
	abstract destroy(): void;

	body(): undefined {
		return undefined;
	}

	get bodyStream(): AsyncIterable<Uint8Array> {
		throw new Error("cacheable routes cannot stream the request body");
	}

	onGone(listener: (() => void) | undefined): void {
		this.#onGone = listener;
	}

	/** Records that no client is left, and calls the `onGone` listener. */
	markGone(): void {
		this.isGone = true;
		this.#onGone?.();
	}

	stream(_status: number, _headers: readonly string[], _pieces: AsyncIterable<Uint8Array | string>): Promise<void> {
		throw new Error("only a shared event stream can stream its response");
	}
}
