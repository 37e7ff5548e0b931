import type { IncomingHttpHeaders, IncomingMessage, ServerResponse } from "node:http";
import type { Socket } from "node:net";
import type { WatchSet } from "../../endpoints/index.ts";
import type { ScheduleWrite } from "../../util/batched-writes.ts";
import type { Route } from "../handler/route.ts";
import { contentPieces, type EncodedBody } from "./encode-body.ts";
import { isLarge, writePaced } from "./paced-write.ts";
import { hasBody, type ReadBody, readBody } from "./read-body.ts";

/** A request whose route is known. */
export interface RoutedRequest {
	readonly exchange: Exchange;
	readonly route: Route;
	/** The decoded path. */
	readonly path: string;
	/** The text after the `?`. */
	readonly search: string;
}

/** A request that has arrived on a client's connection. */
export interface ClientRequest extends RoutedRequest {
	readonly exchange: NodeExchange;
}

/** A complete response, which can be sent to several clients. `headers` alternates names and values. */
export interface EncodedResponse {
	readonly status: number;
	readonly headers: readonly string[];
	readonly body: EncodedBody | undefined;
}

/** A request and the means to respond to it. It belongs to one client, or to the cache, which runs it for several. */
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
	/** Reads a body of at most `sizeMax` bytes (see `readBody`). Returns undefined if the request has no body. */
	body(sizeMax: number): Promise<ReadBody> | undefined;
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
	/** Closes the connection, because the request has failed without a response. */
	destroy(): void;
}

/** Idle time after which TCP keep-alive checks whether the client of a stream is still there. */
const keepAliveMs = 60_000;

/** A response that will be cached once it is ready. */
interface PendingCacheEntry {
	/** Collects what the response depends on. */
	readonly watchSet: WatchSet;
	readonly store: (response: EncodedResponse) => void;
}

/** The exchange with one client. */
export class NodeExchange implements Exchange {
	readonly #request: IncomingMessage;
	readonly #response: ServerResponse;
	/** Stored separately, because Node removes the socket from the request when a connection closes early. */
	readonly #socket: Socket;
	readonly #scheduleWrite: ScheduleWrite;
	#onGone: (() => void) | undefined;
	#onInputEnd: (() => void) | undefined;
	/** The socket's idle timeout, which a stream suspends. */
	#idleTimeoutMs = 0;
	/** Present as long as the response may be cached. */
	pendingCacheEntry: PendingCacheEntry | undefined;

	constructor(
		request: IncomingMessage,
		response: ServerResponse,
		scheduleWrite: ScheduleWrite = (_, write) => write(),
	) {
		this.#scheduleWrite = scheduleWrite;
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

	/** The names and values of the headers, as received. */
	get rawHeaders(): readonly string[] {
		return this.#request.rawHeaders;
	}

	get watchSet(): WatchSet | undefined {
		return this.pendingCacheEntry?.watchSet;
	}

	preventCaching(): void {
		this.pendingCacheEntry = undefined;
	}

	/**
	 * Reading this disables caching, because a response that depends on the address must not be replayed to other
	 * clients.
	 */
	get remoteAddress(): string {
		this.preventCaching();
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
		if (listener !== undefined) this.#response.on("close", listener);
	}

	get hasInputEnded(): boolean {
		return this.#socket.readableEnded;
	}

	/** Whether the connection closes after the response, as with `Connection: close` or HTTP/1.0. */
	get isLastRequest(): boolean {
		return !this.#response.shouldKeepAlive;
	}

	onInputEnd(listener: (() => void) | undefined): void {
		if (this.#onInputEnd !== undefined) this.#socket.off("end", this.#onInputEnd);
		this.#onInputEnd = listener;
		if (listener !== undefined) this.#socket.on("end", listener);
	}

	respond(status: number, headers: readonly string[], body: EncodedBody | undefined): void {
		const response = this.#response;
		if (response.destroyed) return;

		// The end of the input may have cut the request short, and other clients must not get such a response.
		if (!this.hasInputEnded) this.pendingCacheEntry?.store({ status, headers, body });
		response.writeHead(status, headers as string[]);
		if (body !== undefined && isLarge(body))
			writePaced(response, body, () => response.end(), { connection: this.#socket });
		else this.#scheduleWrite(this.#socket, () => endWith(response, body));
	}

	async stream(status: number, headers: readonly string[], pieces: AsyncIterable<Uint8Array | string>): Promise<void> {
		if (this.isGone) return;

		this.beginStream(status, headers);
		for await (const piece of pieces) {
			if (this.isGone) return;
			this.writeChunk(piece);
			if (this.needsDrain) await waitForDrain(this.#response);
		}
		this.endStream();
	}

	/** Begins a chunked response. `onDrain` is called whenever `needsDrain` becomes false. */
	beginStream(status: number, headers: readonly string[], onDrain?: () => void): void {
		const response = this.#response;
		response.writeHead(status, headers as string[]);
		response.flushHeaders();

		// A stream may have no events for a long time, so suspend the idle timeout, except while the client is not reading.
		// TCP keep-alive detects clients that have disappeared.
		const socket = this.#socket;
		this.#idleTimeoutMs = socket.timeout ?? 0;
		socket.setTimeout(0);
		socket.setKeepAlive(true, keepAliveMs);
		response.on("drain", () => {
			socket.setTimeout(0);
			onDrain?.();
		});
	}

	/** Whether the client must read more before anything else is written. */
	get needsDrain(): boolean {
		return this.#response.writableNeedDrain;
	}

	writeChunk(chunk: Uint8Array | string): void {
		if (!this.#response.write(chunk)) this.#socket.setTimeout(this.#idleTimeoutMs);
	}

	endStream(): void {
		this.#socket.setTimeout(this.#idleTimeoutMs);
		this.#response.end();
	}

	/** Gives the request up as if the client had disconnected, ends its stream if any, and closes the connection. */
	abandon(): void {
		const onGone = this.#onGone;
		this.onGone(undefined);
		onGone?.();
		if (this.#response.headersSent) this.#response.end();
		this.#socket.destroySoon();
	}

	destroy(): void {
		this.#response.destroy();
	}
}

function endWith(response: ServerResponse, body: EncodedBody | undefined): void {
	if (body === undefined) response.end();
	else if (typeof body.content === "string") response.end(body.content, body.isAscii ? "latin1" : "utf8");
	else {
		const pieces = contentPieces(body.content);
		for (const piece of pieces.slice(0, -1)) response.write(piece);
		response.end(pieces.at(-1));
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
