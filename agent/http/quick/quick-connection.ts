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

/** Maximum amount of data to keep while a request is being answered. Beyond it, nothing more is read. */
const pendingBytesMax = 64 * 1024;

/** Longer requests are never repeated. */
const questionBytesMax = 4 * 1024;
const letterG = 0x47;
/** Length of the text that decides whether a request is vital. */
const beginningLength = 1_024;

/** The functions that a connection gets from its server. */
export interface QuickDependencies {
	/** Answers the request, or returns false if quick connections do not answer requests like this one. */
	readonly take: (request: QuickRequest, exchange: QuickExchange, destroy: () => void) => boolean;
	/** Answers a request immediately if its answer is cached. The text is the request as it was received. Absent without a cache. */
	readonly repeat?: ((question: string, connection: QuickConnection) => boolean) | undefined;
	/** Decides when requests run. Without it, they run immediately. */
	readonly queue?: FairQueue | undefined;
	/** Calls back when a connection whose request was refused may send its next one. */
	readonly rest: (callback: () => void) => void;
	/** Passes the connection on permanently. The socket is paused, and contains the bytes read so far. */
	readonly handOver: (connection: QuickConnection, socket: Socket) => void;
	/** Returns the end of each answer's head: `Date`, `Connection` and `Keep-Alive`, as node:http writes them, and an empty line. */
	readonly headEnd: () => string;
	readonly gone: (connection: QuickConnection) => void;
}

/**
 * A keep-alive connection whose requests are so common that they need neither node:http nor Fastify. This halves the cost of a small read.
 * The first unusual request moves the connection to node:http permanently. Requests are answered one at a time, and a client that does not
 * read its answer gets no further one.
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
	/** Whether the next request waits in the queue, or until the time after a refusal is over. */
	#isWaiting = false;
	/** Whether the rest of a large answer has to be written. */
	#isSending = false;
	/** Whether the client has closed its side meanwhile. */
	#isEnding = false;
	/** Counts the checks since data was last received or sent. The server increments it. */
	stillTurns = 0;
	/** Whether this connection has already had a request. */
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

	/** Whether a request is being answered, or the client still has to read the answer. */
	get isBusy(): boolean {
		return this.#exchange !== undefined || this.#isWaiting || this.#isSending || this.#socket.writableNeedDrain;
	}

	/** Whether no request is in progress and nothing is left to send. */
	get isIdle(): boolean {
		const isUsed = this.#exchange !== undefined || this.#isWaiting || this.#isSending;
		return !isUsed && this.#socket.writableLength === 0;
	}

	/** Whether the client has to read more before something else should be written. */
	get needsDrain(): boolean {
		return this.#socket.writableNeedDrain;
	}

	/** Whether it waits for the next event of a stream, which may take any time. */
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
		// Send an answer that `holdWrites` has delayed.
		this.#socket.uncork();
		this.#socket.destroy();
	}

	/** Sends the reason and closes the connection. */
	refuseAll(text: string): void {
		this.#socket.end(text, "latin1");
		this.#socket.destroySoon();
	}

	/** Sends an answer: the head up to `headEnd`, and the body. */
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
		// Cached and shared answers come without this check.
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

	/** Begins an answer in chunks. `onDrain` is called whenever `needsDrain` has become false. */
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

	/** The client closed its side, so the request in progress is dropped and our side is closed, too. */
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

	/** Answers the request that waited in the queue. */
	run(): void {
		this.#isWaiting = false;
		const pending = this.#takePending();
		if (pending !== undefined) this.#answer(pending);
	}

	/** Refuses the request that wanted to wait in the queue. */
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
		// Without a pause, clients that ignore `Retry-After` could keep the agent busy with refusals.
		this.#isWaiting = true;
		this.#deps.rest(() => {
			this.#isWaiting = false;
			this.#next();
		});
	}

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
		const question = given[0] === letterG && given.length <= questionBytesMax ? given.toString("latin1") : undefined;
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
		// The next URL may need escapes, too, and node:http could not read it without them.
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

/** The dependencies of an answer that may be cached. */
interface Repeating {
	readonly notes: WatchSet;
	/** Caches the answer. */
	readonly keep: (head: string, body: EncodedBody | undefined) => void;
}

/** A request on a quick connection. */
export class QuickExchange extends ParsedExchange {
	readonly connection: QuickConnection;
	/** The request as it was received. Undefined if it was long, or arrived together with others. */
	readonly question: string | undefined;
	/** Present while the answer may be repeated for the same question. */
	repeating: Repeating | undefined;
	/** Called when the request was answered, or its client has disconnected. */
	onEnd: (() => void) | undefined;

	constructor(request: QuickRequest, connection: QuickConnection, question: string | undefined) {
		super(request);
		this.connection = connection;
		this.question = question;
	}

	get notes(): WatchSet | undefined {
		return this.repeating?.notes;
	}

	repeatNot(): void {
		this.repeating = undefined;
	}

	/** An answer that depends on the address is not repeated for other clients. */
	get remoteAddress(): string {
		this.repeating = undefined;
		return this.connection.remoteAddress;
	}

	get remotePort(): number {
		return this.connection.remotePort;
	}

	answer(status: number, headers: readonly string[], body: EncodedBody | undefined): void {
		if (this.isGone) return;
		const head = headOf(status, headers);
		this.repeating?.keep(head, body);
		this.send(head, body);
	}

	/** Sends an answer whose head is complete up to `headEnd`. */
	send(head: string, body: EncodedBody | undefined): void {
		this.onEnd?.();
		this.connection.write(head, body);
	}

	override gone(): void {
		// The connection reports the end of the client's side, and its own.
		if (this.isGone) return;
		super.gone();
		this.onEnd?.();
	}
}
