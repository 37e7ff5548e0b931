import { connect, type Socket } from "node:net";
import { errorCode } from "../../lib/errors.ts";
import type { AgentAddress } from "../address.ts";
import { transportError } from "../errors.ts";
import type { Exchange } from "./exchange.ts";
import { QuickResponse } from "./quick-response.ts";
import { abortedError, connectTimeoutError, requestTimeoutError, tooLargeError } from "./transport-limits.ts";

/** The pool that owns the connections. Each connection reports its state changes to the pool. */
export interface ConnectionPool {
	readonly address: AgentAddress;
	readonly connectTimeoutMs: number;
	/** Time after which an idle connection is closed. */
	readonly idleMs: number;
	/** Retries a request whose keep-alive connection turned out to be closed. */
	retry(exchange: Exchange): void;
	/** Called when a connection has finished its request and can be reused. */
	onIdle(connection: QuickConnection): void;
	/** Called when a connection is closed. */
	onClosed(connection: QuickConnection): void;
}

/** All connections share this read buffer, which is safe because response data is copied out as soon as it arrives. */
const readBuffer = Buffer.allocUnsafeSlow(65_536);

/** A plain HTTP/1.1 connection to an agent, for the quick client (quick-reads.ts). It carries one request at a time. */
export class QuickConnection {
	readonly #pool: ConnectionPool;
	readonly #socket: Socket;
	/** The connection timeout, which is cleared once the socket has connected. */
	#connectTimer: NodeJS.Timeout | undefined;
	/** The request in progress, with its response and its timeout. */
	#exchange: Exchange | undefined;
	#response: QuickResponse | undefined;
	#requestTimer: NodeJS.Timeout | undefined;
	// Whether the connection has already completed a request.
	#isReused = false;

	constructor(pool: ConnectionPool) {
		const { address, connectTimeoutMs, idleMs } = pool;
		this.#pool = pool;

		const endpoint =
			address.socketPath === undefined ? { host: address.host, port: address.port } : { path: address.socketPath };
		this.#socket = connect({
			...endpoint,
			noDelay: true,
			keepAlive: true,
			keepAliveInitialDelay: 30_000,
			onread: {
				buffer: readBuffer,
				callback: (length) => {
					this.#onData(readBuffer.subarray(0, length));
					return true;
				},
			},
		});

		this.#connectTimer = setTimeout(() => this.#fail(connectTimeoutError(address, connectTimeoutMs)), connectTimeoutMs);

		// Close the connection when it has been idle for too long. The listener is added with `on`, because `setTimeout`
		// would call it only once, and that first timeout may occur during a blocking query.
		this.#socket.setTimeout(idleMs);
		this.#socket.on("timeout", () => {
			if (this.#exchange === undefined) this.#socket.destroy();
		});

		this.#socket.once("connect", () => clearTimeout(this.#connectTimer));
		this.#socket.on("error", (error) => this.#fail(error));
		this.#socket.once("close", () => this.close());
	}

	/** Sends a request. The connection must not have another one in progress. */
	start(exchange: Exchange): void {
		const { text, request } = exchange;
		const { signal, timeoutMs } = request;
		this.#exchange = exchange;

		signal?.addEventListener("abort", this.#onAbort);
		if (timeoutMs > 0)
			this.#requestTimer = setTimeout(
				() => this.#fail(requestTimeoutError(this.#pool.address, request, timeoutMs)),
				timeoutMs,
			);

		// An idle socket is unreferenced so that it does not keep the process alive. Undo that while it is in use.
		if (this.#isReused) this.#socket.ref();
		this.#socket.write(text, "latin1");
	}

	/** Closes the connection, which fails any request in progress. */
	close(): void {
		this.#fail(Object.assign(new Error("socket hang up"), { code: "ECONNRESET" }));
	}

	#onData(data: Buffer): void {
		const exchange = this.#exchange;
		// The agent sent data without a request, so the connection cannot be trusted.
		if (exchange === undefined) {
			this.close();
			return;
		}

		this.#response ??= new QuickResponse(exchange.bytesMax);
		const response = this.#response;
		const progress = response.push(data);
		if (progress === "incomplete") return;
		if (progress === "too large") {
			this.#fail(tooLargeError(exchange.request.target.split("?")[0] as string, exchange.bytesMax));
			return;
		}

		this.#clearExchange();
		if (progress === "complete" && response.keepsAlive) {
			this.#isReused = true;
			this.#socket.unref();
			this.#pool.onIdle(this);
		} else this.close();

		const { status, headers } = response;
		exchange.resolve(progress === "complete" ? { status, headers, body: response.body() } : undefined);
	}

	readonly #onAbort = () => this.#fail(abortedError());

	/** Detaches the current request and stops its timer. The connection stays open. */
	#clearExchange(): void {
		this.#exchange?.request.signal?.removeEventListener("abort", this.#onAbort);
		clearTimeout(this.#requestTimer);
		this.#exchange = undefined;
		this.#response = undefined;
	}

	/** Closes the connection, and retries or rejects the request in progress. */
	#fail(error: Error): void {
		const exchange = this.#exchange;
		// If a reused connection is reset before any response arrives, the agent had closed it while it was idle.
		const isReset = /^E(?:CONNRESET|PIPE)$/.test(errorCode(error) ?? "");
		const isStale = this.#isReused && this.#response === undefined && isReset;

		this.#clearExchange();
		clearTimeout(this.#connectTimer);
		this.#socket.destroy();
		this.#pool.onClosed(this);

		if (exchange === undefined) return;
		if (isStale) {
			exchange.staleAttempts++;
			this.#pool.retry(exchange);
		} else exchange.reject(transportError(error, this.#pool.address.text));
	}
}
