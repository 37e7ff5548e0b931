import type { IncomingHttpHeaders, IncomingMessage, ServerResponse } from "node:http";
import type { Socket } from "node:net";
import type { WatchSet } from "../../endpoints/index.ts";
import { contentPieces, type EncodedBody } from "./encode-body.ts";
import { isLarge, writePaced } from "./paced-write.ts";
import { hasBody, type ReadBody, readBody } from "./read-body.ts";

/**
 * A request and the means to respond to it, regardless of whether it arrived through node:http or on a quick
 * connection.
 */
export interface Exchange {
	readonly method: string;
	/** Path and query exactly as received. */
	readonly url: string;
	readonly headers: IncomingHttpHeaders;
	/** The remote address of the connection; empty for a Unix socket. */
	readonly remoteAddress: string;
	/** The remote port of the connection; 0 for a Unix socket. */
	readonly remotePort: number;
	/** Whether the client has disconnected and can no longer receive a response. */
	readonly isGone: boolean;
	/** Collects the state that the response depends on. Set only if the response may be replayed for other requests. */
	readonly watchSet?: WatchSet | undefined;
	/** Prevents the response from being replayed, because it also depends on something that `watchSet` does not track. */
	preventCaching?(): void;
	/**
	 * Reads a body of at most `sizeMax` bytes (see `readBody`). Returns it synchronously if it has already arrived, and
	 * undefined if the request has no body.
	 */
	body(sizeMax: number): ReadBody | Promise<ReadBody> | undefined;
	/** The body as it arrives. */
	readonly bodyStream: AsyncIterable<Uint8Array>;
	/**
	 * Calls `listener` if the connection closes before the response has been sent. There is only one listener; pass
	 * undefined to remove it.
	 */
	onGone(listener: (() => void) | undefined): void;
	/**
	 * Whether the client has closed its sending side. It has then either left, or is only waiting for the response, as
	 * socat does. Only a write to the connection would show which.
	 */
	readonly hasInputEnded?: boolean;
	/** Like `onGone`, for the moment at which `hasInputEnded` becomes true. A request that waits must then end. */
	onInputEnd?(listener: (() => void) | undefined): void;
	/**
	 * Sends a complete response. `headers` alternates names and values, and includes `Content-Length`. Does nothing if
	 * the client has disconnected.
	 */
	respond(status: number, headers: readonly string[], body: EncodedBody | undefined): void;
	/**
	 * Streams a response as it is generated. The next piece is requested only after the client has accepted the earlier
	 * ones.
	 */
	stream(status: number, headers: readonly string[], pieces: AsyncIterable<Uint8Array | string>): Promise<void>;
}

/** Idle time after which TCP keep-alive checks whether the client of a stream is still there. */
export const keepAliveMs = 60_000;

/** The listeners for the end of each connection's input. Pipelined requests share one listener on the socket. */
const inputEndListeners = new WeakMap<Socket, Map<Exchange, () => void>>();

function trackInputEnd(socket: Socket): Map<Exchange, () => void> {
	const listeners = new Map<Exchange, () => void>();
	inputEndListeners.set(socket, listeners);
	socket.once("end", () => {
		for (const listener of listeners.values()) listener();
	});
	return listeners;
}

/** An exchange through node:http. */
export class NodeExchange implements Exchange {
	readonly #request: IncomingMessage;
	readonly #response: ServerResponse;
	/** Stored separately, because Node removes the socket from the request when a connection closes early. */
	readonly #socket: Socket;
	#onGone: (() => void) | undefined;

	constructor(request: IncomingMessage, response: ServerResponse) {
		this.#request = request;
		this.#socket = request.socket;
		this.#response = response;
	}

	get method(): string {
		return this.#request.method ?? "GET";
	}

	get url(): string {
		return this.#request.url ?? "/";
	}

	get headers(): IncomingHttpHeaders {
		return this.#request.headers;
	}

	get remoteAddress(): string {
		return this.#socket.remoteAddress ?? "";
	}

	get remotePort(): number {
		return this.#socket.remotePort ?? 0;
	}

	get isGone(): boolean {
		return this.#response.destroyed;
	}

	body(sizeMax: number): Promise<ReadBody> | undefined {
		return hasBody(this.#request) ? readBody(this.#request, sizeMax) : undefined;
	}

	get bodyStream(): AsyncIterable<Uint8Array> {
		return this.#request;
	}

	onGone(listener: (() => void) | undefined): void {
		if (this.#onGone !== undefined) this.#response.off("close", this.#onGone);
		this.#onGone = listener;
		if (listener !== undefined) this.#response.once("close", listener);
	}

	get hasInputEnded(): boolean {
		return this.#socket.readableEnded;
	}

	onInputEnd(listener: (() => void) | undefined): void {
		const listeners = inputEndListeners.get(this.#socket);
		if (listener === undefined) listeners?.delete(this);
		else (listeners ?? trackInputEnd(this.#socket)).set(this, listener);
	}

	respond(status: number, headers: readonly string[], body: EncodedBody | undefined): void {
		const response = this.#response;
		if (response.destroyed) return;

		response.writeHead(status, headers as string[]);
		if (body === undefined) response.end();
		else if (typeof body.content === "string") response.end(body.content, body.isAscii ? "latin1" : "utf8");
		else if (isLarge(body)) writePaced(response, body, () => response.end(), { connection: this.#socket });
		else {
			const pieces = contentPieces(body.content);
			for (const piece of pieces.slice(0, -1)) response.write(piece);
			response.end(pieces.at(-1));
		}
	}

	async stream(status: number, headers: readonly string[], pieces: AsyncIterable<Uint8Array | string>): Promise<void> {
		const response = this.#response;
		if (response.destroyed) return;

		response.writeHead(status, headers as string[]);
		response.flushHeaders();

		// A stream may have no events for a long time, so suspend the idle timeout, except while the client is not reading.
		// TCP keep-alive detects clients that have disappeared.
		const socket = this.#socket;
		const { timeout = 0 } = socket;
		socket.setTimeout(0);
		socket.setKeepAlive(true, keepAliveMs);

		for await (const piece of pieces) {
			if (response.destroyed) return;
			if (response.write(piece)) continue;
			socket.setTimeout(timeout);
			await waitForDrain(response);
			socket.setTimeout(0);
		}

		socket.setTimeout(timeout);
		response.end();
	}
}

function waitForDrain(response: ServerResponse): Promise<void> {
	return new Promise((resolve) => {
		const done = () => {
			response.off("drain", done);
			response.off("close", done);
			resolve();
		};

		response.on("drain", done);
		response.on("close", done);
	});
}
