import type { IncomingMessage, ServerResponse } from "node:http";
import type { Socket } from "node:net";
import type { FairQueue, QueuedRequest } from "../../util/fair-queue/index.ts";
import { isVital, overloadHead, overloadText } from "../quick/overload.ts";

/** The estimated size of a request without its body. The queue limits the total size of the waiting requests. */
const headBytes = 2 * 1024;
/** A waiting body counts for at most this size, because Node buffers no more than that until something reads it. */
const bodyBytesMax = 64 * 1024;

/** Lets requests that arrive through node:http wait in the same queue as those of quick connections. */
export class NodeRequestQueue {
	readonly #queue: FairQueue;
	/** Connections whose next request skips the queue, because it already waited there while on a quick connection. */
	readonly #admitted = new WeakSet<Socket>();
	readonly #lastRunAtMs = new WeakMap<Socket, number>();

	constructor(queue: FairQueue) {
		this.#queue = queue;
	}

	/** Lets the next request of this connection run immediately. */
	admit(socket: Socket): void {
		this.#admitted.add(socket);
	}

	/**
	 * Calls `handle` immediately if the agent is not busy, or else once the queue lets the request run. If the queue
	 * rejects the request, responds with 429 or 503.
	 */
	enqueue(request: IncomingMessage, response: ServerResponse, handle: () => void): void {
		const { socket, method = "GET", url = "/", headers } = request;
		if (this.#admitted.delete(socket) || this.#queue.canRunNow()) {
			handle();
			return;
		}

		const lastRunAtMs = this.#lastRunAtMs;
		const queued: QueuedRequest = {
			client: socket.remoteAddress ?? "",
			sizeBytes: headBytes + Math.min(bodyBytesMax, Number(headers["content-length"] ?? 0)),
			isVital: isVital(`${method} ${url}`),
			// The queue tracks this time per connection, but this object lives for only one request, so store it by socket.
			get lastRunAtMs() {
				return lastRunAtMs.get(socket) ?? Number.NEGATIVE_INFINITY;
			},
			set lastRunAtMs(nowMs) {
				lastRunAtMs.set(socket, nowMs);
			},
			run: () => {
				if (!response.destroyed) handle();
			},
			reject: () => {
				const { status, headers: rejectionHeaders } = overloadHead(method);
				response.writeHead(status, [...rejectionHeaders, "Connection", "close"]);
				response.end(overloadText);
			},
		};

		this.#queue.enqueue(queued);
	}
}
