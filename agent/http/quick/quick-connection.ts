import type { Socket } from "node:net";
import type { WatchSet } from "../../endpoints/index.ts";
import type { FairQueue, QueuedRequest } from "../../util/fair-queue/index.ts";
import { type EncodedBody, piecesOf } from "../wire/encode-body.ts";
import { keepAliveMs } from "../wire/exchange.ts";
import { hasRoomFor, isLarge, writePaced } from "../wire/paced-write.ts";
import { cachedBytes } from "./cached-bytes.ts";
import { holdWrites } from "./held-writes.ts";
import { headOf, ParsedExchange } from "./parsed-exchange.ts";
import {
	asLastRequest,
	parseQuickRequest,
	type QuickHead,
	type QuickRequest,
	withEscapedUrl,
} from "./quick-request.ts";
import { isVital, refusalOf, refusalText } from "./refusals.ts";

/** Maximum amount of data to buffer while a request is being handled. Beyond this, reading is paused. */
const pendingBytesMax = 64 * 1024;

/** Responses to longer requests are never cached. */
const questionBytesMax = 4 * 1024;
/** The first byte of a GET request. */
const letterG = 0x47;
/** Number of leading bytes that are examined to decide whether a request is vital. */
const beginningLength = 1_024;

/** The functions that the server provides to a connection. */
export interface QuickDependencies {
	/** Handles the request, or returns false if quick connections do not support it. */
	readonly take: (request: QuickRequest, exchange: QuickExchange, destroy: () => void) => boolean;
	/** Replays the cached response to a raw request, and returns whether there was one. Absent if there is no cache. */
	readonly repeat?: ((question: string, connection: QuickConnection) => boolean) | undefined;
	/** Schedules requests. Without it, they run immediately. */
	readonly queue?: FairQueue | undefined;
	/** Calls back after a cooldown, when a connection whose request was rejected may send its next one. */
	readonly rest: (callback: () => void) => void;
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
	readonly gone: (connection: QuickConnection) => void;
}

/**
 * A keep-alive connection that serves common requests without node:http or Fastify, which halves the cost of a small
 * read. The first unusual request moves the connection to node:http permanently. Requests are handled one at a time,
 * and a client must read each response before it is sent another.
 */
export class QuickConnection implements QueuedRequest {
	readonly #socket: Socket;
	readonly #deps: QuickDependencies;
	#head: QuickHead | undefined;
	#exchange: QuickExchange | undefined;
	/** Present while an event stream is being sent. */
	#onStreamDrain: (() => void) | undefined;
	#pending: Buffer | undefined;
	/** See `QueuedRequest`. */
	sizeBytes = 0;
	isVital = false;
	ranMs = Number.NEGATIVE_INFINITY;
	/** Whether the next request is waiting in the queue, or for the cooldown after a rejection. */
	#isWaiting = false;
	/** Whether a large response is still being written. */
	#isSending = false;
	/** Whether the client closed its side while a large response was being written. */
	#isEnding = false;
	/** Number of timeout checks since data was last received or sent. The server increments it. */
	stillTurns = 0;
	/** Whether this connection has received at least one request. */
	isUsed = false;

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
		return this.#exchange !== undefined || this.#isWaiting || this.#isSending || this.#socket.writableNeedDrain;
	}

	/** Whether no request is in progress and nothing is left to send. */
	get isIdle(): boolean {
		const hasRequest = this.#exchange !== undefined || this.#isWaiting || this.#isSending;
		return !hasRequest && this.#socket.writableLength === 0;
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

	/** Sends `text` and closes the connection. */
	refuseAll(text: string): void {
		this.#socket.end(text, "latin1");
		this.#socket.destroySoon();
	}

	/** Sends a response. `head` excludes the lines that `headEnd` adds. */
	write(head: string, body: EncodedBody | undefined): void {
		const socket = this.#socket;
		this.#exchange = undefined;
		this.stillTurns = 0;
		if (!socket.writable) return;

		const end = this.#deps.headEnd();
		if (body !== undefined && isLarge(body)) {
			this.#writeLarge(head, end, body);
			return;
		}

		const cached = body?.sent === undefined ? undefined : cachedBytes(body, body.sent, { head, end });
		const whole = cached === undefined ? head + end : "";
		holdWrites(socket);
		if (cached !== undefined) socket.write(cached);
		else if (body === undefined) socket.write(whole, "latin1");
		else if (typeof body.content !== "string") {
			socket.cork();
			socket.write(whole, "latin1");
			for (const piece of piecesOf(body.content)) socket.write(piece);
			socket.uncork();
		} else socket.write(whole + body.content, body.isAscii ? "latin1" : "utf8");

		this.#answered();
	}

	#writeLarge(head: string, end: string, body: EncodedBody): void {
		const socket = this.#socket;
		// Cached and shared responses have not been through this check yet.
		if (!hasRoomFor(body)) {
			const { status, headers } = refusalOf("PUT");
			socket.write(headOf(status, headers) + end + refusalText, "latin1");
			this.#answered();
			return;
		}

		this.#isSending = true;
		const onEnd = () => {
			this.#isSending = false;
			this.#answered();
		};
		writePaced(socket, body, onEnd, { head: head + end });
	}

	/** Begins a chunked response. `onDrain` is called whenever `needsDrain` becomes false. */
	beginStream(head: string, onDrain: () => void): void {
		this.#onStreamDrain = onDrain;
		if (!this.#socket.writable) return;
		this.#socket.setKeepAlive(true, keepAliveMs);
		this.#socket.write(`${head}${this.#deps.headEnd().slice(0, -2)}Transfer-Encoding: chunked\r\n\r\n`, "latin1");
	}

	writeChunk(chunk: Buffer | string): void {
		this.stillTurns = 0;
		if (this.#socket.writable) this.#socket.write(chunk);
	}

	endStream(): void {
		this.writeChunk("0\r\n\r\n");
		this.#onStreamDrain = undefined;
		this.#exchange = undefined;
		this.#answered();
	}

	#answered(): void {
		if (this.#isEnding) this.#socket.end();
		if (this.#pending !== undefined) this.#next();
	}

	readonly #onData = (chunk: Buffer): void => {
		this.stillTurns = 0;
		if (this.isBusy || this.#pending !== undefined) this.#keep(chunk);
		else this.#read(chunk);
	};

	/** The client closed its side, so drop the request in progress and close our side too. */
	readonly #onEnd = (): void => {
		this.#dropRequest();
		if (this.#isSending) this.#isEnding = true;
		else this.#socket.end();
	};

	readonly #onDrain = (): void => {
		this.stillTurns = 0;
		this.#onStreamDrain?.();
		this.#next();
	};

	readonly #onError = (): void => {
		this.#socket.destroy();
	};

	readonly #onClose = (): void => {
		this.#deps.gone(this);
		this.#dropRequest();
	};

	#dropRequest(): void {
		this.#onStreamDrain = undefined;
		this.#exchange?.gone();
	}

	#keep(chunk: Buffer): void {
		this.#pending = this.#pending === undefined ? chunk : Buffer.concat([this.#pending, chunk]);
		if (this.#pending.length > pendingBytesMax) this.#socket.pause();
	}

	#next(): void {
		const pending = this.#takePending();
		if (pending !== undefined) this.#read(pending);
	}

	#takePending(): Buffer | undefined {
		const pending = this.#pending;
		if (pending === undefined || this.isBusy || !this.#socket.writable) return undefined;
		this.#pending = undefined;
		if (this.#socket.isPaused()) this.#socket.resume();
		return pending;
	}

	get client(): string {
		return this.remoteAddress;
	}

	/** Handles the request that was waiting in the queue. */
	run(): void {
		this.#isWaiting = false;
		const pending = this.#takePending();
		if (pending !== undefined) this.#answer(pending);
	}

	/** Rejects the request that was queued, because the agent is overloaded. */
	refuse(): void {
		this.#isWaiting = false;
		const pending = this.#takePending();
		if (pending === undefined) return;

		const request = parseQuickRequest(pending, this.#head);
		const isGet = pending[0] === letterG;
		const { status, headers } = refusalOf(request?.method ?? (isGet ? "GET" : "PUT"));
		if (request === undefined) {
			this.refuseAll(`${headOf(status, headers)}Connection: close\r\n\r\n${refusalText}`);
			return;
		}

		if (request.sizeBytes < pending.length) this.#pending = pending.subarray(request.sizeBytes);
		this.#head = request.head;
		this.isUsed = true;
		this.#socket.write(headOf(status, headers) + this.#deps.headEnd() + refusalText, "latin1");

		// Without a cooldown, clients that ignore `Retry-After` could keep the agent busy sending rejections.
		this.#isWaiting = true;
		this.#deps.rest(() => {
			this.#isWaiting = false;
			this.#next();
		});
	}

	/** Handles received data immediately, or queues it if the agent is busy. */
	#read(given: Buffer): void {
		const { queue } = this.#deps;
		if (queue === undefined || queue.isFree()) {
			this.#answer(given);
			return;
		}

		this.#pending = given;
		this.#isWaiting = true;
		this.sizeBytes = given.length;
		this.isVital = isVital(given.toString("latin1", 0, Math.min(given.length, beginningLength)));
		queue.enter(this);
	}

	#answer(given: Buffer): void {
		const mayBeCached = given[0] === letterG && given.length <= questionBytesMax;
		const question = mayBeCached ? given.toString("latin1") : undefined;
		if (question !== undefined && this.#deps.repeat?.(question, this) === true) {
			this.isUsed = true;
			return;
		}

		let chunk = given;
		let request = parseQuickRequest(chunk, this.#head, question);
		if (request === undefined) {
			const escaped = withEscapedUrl(given);
			if (escaped !== undefined) {
				chunk = escaped;
				request = parseQuickRequest(chunk, this.#head);
			}
		}

		const wasEscaped = chunk !== given;
		if (request === undefined) {
			this.#handOver(wasEscaped ? asLastRequest(chunk) : chunk);
			return;
		}

		const isAlone = request.sizeBytes === given.length && !wasEscaped;
		const exchange = new QuickExchange(request, this, isAlone ? question : undefined);
		this.#exchange = exchange;
		if (request.sizeBytes < chunk.length) this.#pending = chunk.subarray(request.sizeBytes);

		if (this.#deps.take(request, exchange, this.#onError)) {
			this.isUsed = true;
			this.#head = request.head;
			return;
		}

		this.#exchange = undefined;
		this.#pending = undefined;
		// The next URL may need escaping too, and node:http could not parse it unescaped, so make this request the last
		// one.
		this.#handOver(wasEscaped ? asLastRequest(chunk) : chunk);
	}

	#handOver(chunk: Buffer): void {
		const socket = this.#socket;
		socket.off("data", this.#onData);
		socket.off("end", this.#onEnd);
		socket.off("drain", this.#onDrain);
		socket.off("error", this.#onError);
		socket.off("close", this.#onClose);

		socket.pause();
		socket.unshift(chunk);
		this.#deps.handOver(this, socket);
	}
}

/** A response that will be cached once it is ready. */
interface Repeating {
	/** Collects what the response depends on. */
	readonly notes: WatchSet;
	/** Caches the response. */
	readonly store: (head: string, body: EncodedBody | undefined) => void;
}

/** A request on a quick connection. */
export class QuickExchange extends ParsedExchange {
	readonly connection: QuickConnection;
	/** The request exactly as received. Undefined if it was too long, or arrived together with other requests. */
	readonly rawRequest: string | undefined;
	/** Present as long as the response may be cached. */
	pendingCacheEntry: Repeating | undefined;
	/** Called when the response is sent or the client disconnects. */
	onEnd: (() => void) | undefined;

	constructor(request: QuickRequest, connection: QuickConnection, question: string | undefined) {
		super(request);
		this.connection = connection;
		this.rawRequest = question;
	}

	get notes(): WatchSet | undefined {
		return this.pendingCacheEntry?.notes;
	}

	repeatNot(): void {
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

	answer(status: number, headers: readonly string[], body: EncodedBody | undefined): void {
		if (this.isGone) return;
		const head = headOf(status, headers);
		this.pendingCacheEntry?.store(head, body);
		this.send(head, body);
	}

	/** Sends a response whose head is already formatted, except for `headEnd`. */
	send(head: string, body: EncodedBody | undefined): void {
		this.onEnd?.();
		this.connection.write(head, body);
	}

	override gone(): void {
		// This can be called twice: when the client closes its side, and when the connection closes.
		if (this.isGone) return;
		super.gone();
		this.onEnd?.();
	}
}
