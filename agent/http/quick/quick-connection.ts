import type { Socket } from "node:net";
import type { WatchSet } from "../../endpoints/index.ts";
import type { FairQueue, QueuedRequest } from "../../util/fair-queue/index.ts";
import { contentPieces, type EncodedBody } from "../wire/encode-body.ts";
import { keepAliveMs } from "../wire/exchange.ts";
import { hasRoomFor, isLarge, writePaced } from "../wire/paced-write.ts";
import { getOrJoinBytes } from "./cached-bytes.ts";
import { holdWrites } from "./held-writes.ts";
import { isVital, overloadHead, overloadText } from "./overload.ts";
import { formatHead, ParsedExchange } from "./parsed-exchange.ts";
import {
	asLastRequest,
	parseQuickRequest,
	type QuickHead,
	type QuickRequest,
	withEscapedUrl,
} from "./quick-request.ts";

/** Maximum amount of data to buffer while a request is being handled. Beyond this, reading is paused. */
const pendingBytesMax = 64 * 1024;

/** Maximum size of a request whose response can be cached. The request's text is the cache key. */
const cacheableRequestBytesMax = 4 * 1024;
/** The first byte of a GET request. */
const letterG = 0x47;
/**
 * Number of leading bytes that are examined to decide whether a request is vital, that is, exempt from rejection under
 * overload.
 */
const vitalPrefixLength = 1_024;

/** The functions that the server provides to a connection. */
export interface QuickDependencies {
	/**
	 * Handles the request and returns true, or returns false if node:http must handle it. Calls `destroy` to close the
	 * connection if the request fails without a response.
	 */
	readonly tryHandle: (request: QuickRequest, exchange: QuickExchange, destroy: () => void) => boolean;
	/** Replays the cached response to a raw request, and returns whether there was one. Absent if there is no cache. */
	readonly tryReplay?: ((rawRequest: string, connection: QuickConnection) => boolean) | undefined;
	/** Decides when requests run if the agent is busy. Without it, they always run immediately. */
	readonly queue?: FairQueue | undefined;
	/**
	 * Calls `callback` after a cooldown. A connection whose request was rejected waits this long before its next request
	 * is read.
	 */
	readonly afterCooldown: (callback: () => void) => void;
	/**
	 * Hands the connection over to node:http permanently. The socket is paused, and the bytes read so far have been
	 * pushed back into it.
	 */
	readonly handOver: (connection: QuickConnection, socket: Socket) => void;
	/**
	 * Returns the end of every response head: `Date`, `Connection` and `Keep-Alive`, as node:http writes them, and an
	 * empty line.
	 */
	readonly headEnd: () => string;
	/** Called when the connection has closed. */
	readonly onClosed: (connection: QuickConnection) => void;
}

/**
 * A keep-alive connection that serves common requests without node:http or Fastify, which halves the cost of a small
 * read. At the first request that it cannot handle, it hands the socket over to node:http permanently.
 *
 * Requests are handled one at a time. The next request is not handled until the client has read the previous response.
 * When the agent is busy, the connection itself waits in the queue on behalf of its next request, so it implements
 * `QueuedRequest`.
 */
export class QuickConnection implements QueuedRequest {
	readonly #socket: Socket;
	readonly #deps: QuickDependencies;
	/** The headers of the previous request. They are reused if the next request has the same header lines. */
	#previousHead: QuickHead | undefined;
	/** The request that is being handled. */
	#exchange: QuickExchange | undefined;
	/** Present while an event stream is being sent. */
	#onStreamDrain: (() => void) | undefined;
	/** Data that has been received but not handled yet. */
	#pending: Buffer | undefined;
	/** These three fields belong to `QueuedRequest`, and describe the request that is waiting in the queue. */
	sizeBytes = 0;
	isVital = false;
	lastRunAtMs = Number.NEGATIVE_INFINITY;

	/** Whether the next request is waiting in the queue, or for the cooldown after a rejection. */
	#isWaiting = false;
	/** Whether a large response is still being written. */
	#isSendingLarge = false;
	/** Whether the client has closed its sending side. The connection then closes after the last response. */
	hasInputEnded = false;
	/** Number of the server's periodic timeout checks since data was last received or sent. The server increments it. */
	idleChecks = 0;
	/** Whether this connection has received at least one request. This determines which timeout applies. */
	hasReceivedRequest = false;

	constructor(socket: Socket, deps: QuickDependencies) {
		this.#socket = socket;
		this.#deps = deps;

		socket.on("data", this.#onData);
		socket.on("end", this.#onEnd);
		socket.on("drain", this.#onDrain);
		socket.on("error", this.#onError);
		socket.on("close", this.#onClose);
	}

	/** Whether a request is being handled, or the client has yet to read the response. */
	get isBusy(): boolean {
		return this.#exchange !== undefined || this.#isWaiting || this.#isSendingLarge || this.#socket.writableNeedDrain;
	}

	/** Whether no request is in progress and nothing is left to send. */
	get isIdle(): boolean {
		return !this.#hasRequest && this.#socket.writableLength === 0;
	}

	get #hasRequest(): boolean {
		return this.#exchange !== undefined || this.#isWaiting || this.#isSendingLarge;
	}

	/** Whether the client must read more before anything else is written. */
	get needsDrain(): boolean {
		return this.#socket.writableNeedDrain;
	}

	/** Whether the connection is waiting for the next event of a stream, which can take arbitrarily long. */
	get awaitsEvent(): boolean {
		return this.#onStreamDrain !== undefined && !this.needsDrain;
	}

	get remoteAddress(): string {
		return this.#socket.remoteAddress ?? "";
	}

	get remotePort(): number {
		return this.#socket.remotePort ?? 0;
	}

	/** Closes the connection immediately, even if a request is in progress. */
	destroy(): void {
		// Flush any response that `holdWrites` has delayed.
		this.#socket.uncork();
		this.#socket.destroy();
	}

	/** Drops the request in progress, and closes the connection once the earlier responses have been sent. */
	abandon(): void {
		this.#dropRequest();
		this.#socket.end();
	}

	/** Sends `text` and closes the connection. */
	closeWith(text: string): void {
		this.#socket.end(text, "latin1");
		this.#socket.destroySoon();
	}

	/** Sends a response. `head` is the status line and headers, without the final lines that `deps.headEnd` provides. */
	write(head: string, body: EncodedBody | undefined): void {
		const socket = this.#socket;
		this.#exchange = undefined;
		this.idleChecks = 0;
		if (!socket.writable) return;

		const end = this.#deps.headEnd();
		if (body !== undefined && isLarge(body)) {
			this.#writeLarge(head, end, body);
			return;
		}

		const joined = body?.lastSent === undefined ? undefined : getOrJoinBytes(body, body.lastSent, { head, end });
		const fullHead = joined === undefined ? head + end : "";

		// Each branch writes the whole response in a single system call.
		holdWrites(socket);
		if (joined !== undefined) socket.write(joined);
		else if (body === undefined) socket.write(fullHead, "latin1");
		else if (typeof body.content === "string") socket.write(fullHead + body.content, body.isAscii ? "latin1" : "utf8");
		else {
			socket.cork();
			socket.write(fullHead, "latin1");
			for (const piece of contentPieces(body.content)) socket.write(piece);
			socket.uncork();
		}

		this.#afterResponse();
	}

	/** Writes a large response over several turns of the event loop. */
	#writeLarge(head: string, end: string, body: EncodedBody): void {
		const socket = this.#socket;
		// `send` checks the memory limit for new responses, but cached and shared ones bypass it, so check it here too.
		// Passing PUT selects status 503, which is what `send` returns in this case.
		if (!hasRoomFor(body)) {
			const { status, headers } = overloadHead("PUT");
			socket.write(formatHead(status, headers) + end + overloadText, "latin1");
			this.#afterResponse();
			return;
		}

		this.#isSendingLarge = true;
		const onEnd = () => {
			this.#isSendingLarge = false;
			this.#afterResponse();
		};
		writePaced(socket, body, onEnd, { head: head + end });
	}

	/** Begins a chunked response. `onDrain` is called whenever `needsDrain` becomes false. */
	beginStream(head: string, onDrain: () => void): void {
		this.#onStreamDrain = onDrain;
		if (!this.#socket.writable) return;
		this.#socket.setKeepAlive(true, keepAliveMs);
		// Remove the empty line from the end of the head, in order to add one more header.
		this.#socket.write(`${head}${this.#deps.headEnd().slice(0, -2)}Transfer-Encoding: chunked\r\n\r\n`, "latin1");
	}

	writeChunk(chunk: Buffer | string): void {
		this.idleChecks = 0;
		if (this.#socket.writable) this.#socket.write(chunk);
	}

	endStream(): void {
		this.writeChunk("0\r\n\r\n");
		this.#onStreamDrain = undefined;
		this.#exchange = undefined;
		this.#afterResponse();
	}

	/** Continues with the next request if one has arrived, and closes our side if no more can arrive. */
	#afterResponse(): void {
		if (this.#pending !== undefined) this.#continueWithPending();
		else if (this.hasInputEnded && !this.#hasRequest) this.#socket.end();
	}

	readonly #onData = (chunk: Buffer): void => {
		this.idleChecks = 0;
		if (this.isBusy || this.#pending !== undefined) this.#addPending(chunk);
		else this.#handleOrQueue(chunk);
	};

	/** Called when the client has closed its sending side. Its requests still get their responses, but stop waiting. */
	readonly #onEnd = (): void => {
		this.hasInputEnded = true;
		if (this.#exchange === undefined) this.#afterResponse();
		else this.#exchange.endInput();
	};

	readonly #onDrain = (): void => {
		this.idleChecks = 0;
		this.#onStreamDrain?.();
		this.#continueWithPending();
	};

	readonly #onError = (): void => {
		this.#socket.destroy();
	};

	readonly #onClose = (): void => {
		this.#deps.onClosed(this);
		this.#dropRequest();
	};

	#dropRequest(): void {
		this.#onStreamDrain = undefined;
		this.#exchange?.markGone();
	}

	#addPending(chunk: Buffer): void {
		this.#pending = this.#pending === undefined ? chunk : Buffer.concat([this.#pending, chunk]);
		if (this.#pending.length > pendingBytesMax) this.#socket.pause();
	}

	#continueWithPending(): void {
		const pending = this.#takePending();
		if (pending !== undefined) this.#handleOrQueue(pending);
	}

	/**
	 * Removes and returns the pending data, or returns undefined if there is none or the connection is not ready for it.
	 */
	#takePending(): Buffer | undefined {
		const pending = this.#pending;
		if (pending === undefined || this.isBusy || !this.#socket.writable) return undefined;
		this.#pending = undefined;
		if (this.#socket.isPaused()) this.#socket.resume();
		return pending;
	}

	/** The address by which the queue groups requests, so that each client gets a fair share. */
	get client(): string {
		return this.remoteAddress;
	}

	/** Called by the queue when the waiting request may run. */
	run(): void {
		this.#isWaiting = false;
		const pending = this.#takePending();
		if (pending !== undefined) this.#handle(pending);
	}

	/** Called by the queue to reject the waiting request, because the agent is overloaded. */
	reject(): void {
		this.#isWaiting = false;
		const pending = this.#takePending();
		if (pending === undefined) return;

		const request = parseQuickRequest(pending, this.#previousHead);
		const isGet = pending[0] === letterG;
		const { status, headers } = overloadHead(request?.method ?? (isGet ? "GET" : "PUT"));
		// The end of an unparsed request is unknown, so the connection cannot be used for another one.
		if (request === undefined) {
			this.closeWith(`${formatHead(status, headers)}Connection: close\r\n\r\n${overloadText}`);
			return;
		}

		if (request.sizeBytes < pending.length) this.#pending = pending.subarray(request.sizeBytes);
		this.#previousHead = request.head;
		this.hasReceivedRequest = true;
		this.#socket.write(formatHead(status, headers) + this.#deps.headEnd() + overloadText, "latin1");

		// Without a cooldown, clients that ignore `Retry-After` could keep the agent busy sending rejections.
		this.#isWaiting = true;
		this.#deps.afterCooldown(() => {
			this.#isWaiting = false;
			this.#afterResponse();
		});
	}

	/** Handles received data immediately, or queues it if the agent is busy. */
	#handleOrQueue(received: Buffer): void {
		const { queue } = this.#deps;
		if (queue === undefined || queue.canRunNow()) {
			this.#handle(received);
			return;
		}

		this.#pending = received;
		this.#isWaiting = true;
		this.sizeBytes = received.length;
		this.isVital = isVital(received.toString("latin1", 0, Math.min(received.length, vitalPrefixLength)));
		queue.enqueue(this);
	}

	/**
	 * Serves the first request in `received`: from the cache, through `deps.tryHandle`, or by handing over to node:http.
	 */
	#handle(received: Buffer): void {
		const mayBeCached = received[0] === letterG && received.length <= cacheableRequestBytesMax;
		const rawRequest = mayBeCached ? received.toString("latin1") : undefined;
		if (rawRequest !== undefined && this.#deps.tryReplay?.(rawRequest, this) === true) {
			this.hasReceivedRequest = true;
			return;
		}

		// A request may have failed to parse only because its URL contains raw UTF-8, so escape that and try again.
		let chunk = received;
		let request = parseQuickRequest(chunk, this.#previousHead, rawRequest);
		if (request === undefined) {
			const escaped = withEscapedUrl(received);
			if (escaped !== undefined) {
				chunk = escaped;
				request = parseQuickRequest(chunk, this.#previousHead);
			}
		}

		const wasEscaped = chunk !== received;
		if (request === undefined) {
			this.#handOver(wasEscaped ? asLastRequest(chunk) : chunk);
			return;
		}

		// The raw text can serve as a cache key only if it is exactly this one request.
		const isOnlyRequest = request.sizeBytes === received.length && !wasEscaped;
		const exchange = new QuickExchange(request, this, isOnlyRequest ? rawRequest : undefined);
		this.#exchange = exchange;
		if (request.sizeBytes < chunk.length) this.#pending = chunk.subarray(request.sizeBytes);

		if (this.#deps.tryHandle(request, exchange, this.#onError)) {
			this.hasReceivedRequest = true;
			this.#previousHead = request.head;
			if (this.hasInputEnded) exchange.endInput();
			return;
		}

		// No quick route matches, so node:http must handle the request. `chunk` includes the pending data.
		this.#exchange = undefined;
		this.#pending = undefined;
		// If this URL needed escaping, the client's next one probably does too, and node:http would reject it. Closing the
		// connection after this request makes the next one arrive on a new quick connection, which escapes it.
		this.#handOver(wasEscaped ? asLastRequest(chunk) : chunk);
	}

	/** Passes the socket to node:http, which reads `chunk` again as if it had just arrived. */
	#handOver(chunk: Buffer): void {
		const socket = this.#socket;
		socket.off("data", this.#onData);
		socket.off("end", this.#onEnd);
		socket.off("drain", this.#onDrain);
		socket.off("error", this.#onError);
		socket.off("close", this.#onClose);

		socket.pause();
		if (!this.hasInputEnded) socket.unshift(chunk);
		this.#deps.handOver(this, socket);

		// A stream takes no data back after its end, so repeat both events for node:http.
		if (!this.hasInputEnded) return;
		socket.emit("data", chunk);
		socket.emit("end");
	}
}

/** A response that will be cached once it is ready. */
interface PendingCacheEntry {
	/** Collects what the response depends on. */
	readonly watchSet: WatchSet;
	/** Caches the response. */
	readonly store: (head: string, body: EncodedBody | undefined) => void;
}

/** A request on a quick connection. */
export class QuickExchange extends ParsedExchange {
	readonly connection: QuickConnection;
	/**
	 * The request exactly as received, for use as a cache key. Undefined if it is not a GET request, is too long, had to
	 * be escaped, or arrived together with other requests.
	 */
	readonly rawRequest: string | undefined;
	/** Present as long as the response may be cached. */
	pendingCacheEntry: PendingCacheEntry | undefined;
	/** Called when the response is sent or the client disconnects. */
	onEnd: (() => void) | undefined;
	#onInputEnd: (() => void) | undefined;

	constructor(request: QuickRequest, connection: QuickConnection, rawRequest: string | undefined) {
		super(request);
		this.connection = connection;
		this.rawRequest = rawRequest;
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
		this.pendingCacheEntry = undefined;
		return this.connection.remoteAddress;
	}

	get remotePort(): number {
		return this.connection.remotePort;
	}

	respond(status: number, headers: readonly string[], body: EncodedBody | undefined): void {
		if (this.isGone) return;
		const head = formatHead(status, headers);
		this.pendingCacheEntry?.store(head, body);
		this.send(head, body);
	}

	get hasInputEnded(): boolean {
		return this.connection.hasInputEnded;
	}

	onInputEnd(listener: (() => void) | undefined): void {
		this.#onInputEnd = listener;
	}

	/** Ends the request's wait. Other clients must not get a response that was cut short. */
	endInput(): void {
		this.preventCaching();
		this.#onInputEnd?.();
	}

	/** Sends a response whose head has already been formatted with `formatHead`. */
	send(head: string, body: EncodedBody | undefined): void {
		this.onEnd?.();
		this.connection.write(head, body);
	}

	override markGone(): void {
		// This can be called twice: when the request is abandoned, and when the connection closes.
		if (this.isGone) return;
		super.markGone();
		this.onEnd?.();
	}
}
