import type { IncomingMessage, ServerResponse } from "node:http";
import type { Socket } from "node:net";
import type { FairQueue, QueuedRequest } from "../../util/fair-queue/index.ts";
import { isVital, overloadHead, overloadText } from "../quick/overload.ts";

/** Size that a request counts for in the queue, not including its body. */
const headBytes = 2 * 1024;
/** Node buffers at most this much of a body until something reads it. */
const bodyBytesMax = 64 * 1024;

/** Lets requests that arrive through node:http wait in the same queue as those of quick connections. */
export class WaitForTurn {
	readonly #queue: FairQueue;
	/** Connections whose next request has already had its turn, because it started on a quick connection. */
	readonly #admitted = new WeakSet<Socket>();
	readonly #lastRunMs = new WeakMap<Socket, number>();

	constructor(queue: FairQueue) {
		this.#queue = queue;
	}

	/** Lets the next request of this connection run immediately. */
	admit(socket: Socket): void {
		this.#admitted.add(socket);
	}

	/** Calls `handle` when it is the request's turn, or rejects the request. */
	enter(request: IncomingMessage, response: ServerResponse, handle: () => void): void {
		const { socket, method = "GET", url = "/", headers } = request;
		if (this.#admitted.delete(socket) || this.#queue.isFree()) {
			handle();
			return;
		}

		const ranMs = this.#lastRunMs;
		const queued: QueuedRequest = {
			client: socket.remoteAddress ?? "",
			sizeBytes: headBytes + Math.min(bodyBytesMax, Number(headers["content-length"] ?? 0)),
			isVital: isVital(`${method} ${url}`),
			get ranMs() {
				return ranMs.get(socket) ?? Number.NEGATIVE_INFINITY;
			},
			set ranMs(nowMs) {
				ranMs.set(socket, nowMs);
			},
			run: () => {
				if (!response.destroyed) handle();
			},
			refuse: () => {
				const { status, headers: refusalHeaders } = overloadHead(method);
				response.writeHead(status, [...refusalHeaders, "Connection", "close"]);
				response.end(overloadText);
			},
		};

		this.#queue.enter(queued);
	}
}
