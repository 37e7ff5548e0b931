import { EventEmitter } from "node:events";
import type { IncomingMessage, ServerResponse } from "node:http";
import { NodeExchange } from "../../http/wire/exchange.ts";

/** A response received on a simulated connection. */
export interface HttpResponse {
	readonly status: number;
	/** The status and the headers, without those that node:http adds, such as `Date`. */
	readonly head: string;
	/** The value of `X-Consul-Index`, or 0. */
	readonly index: number;
	readonly body: string;
}

/** A GET request. It implements the part of node:http's response that `NodeExchange` uses for small bodies. */
export class SimulatedRequest extends EventEmitter {
	readonly exchange: NodeExchange;
	destroyed = false;
	readonly #onResponse: (response: HttpResponse | undefined) => void;
	#status = 0;
	#headers: readonly string[] = [];
	#body = "";

	/** `onResponse` is called with the response, or with undefined when the connection is closed. */
	constructor(url: string, onResponse: (response: HttpResponse | undefined) => void) {
		super();
		this.#onResponse = onResponse;
		const socket = Object.assign(new EventEmitter(), { remoteAddress: "10.2.2.2", remotePort: 40_000 });
		const request = { method: "GET", url, headers: { host: "localhost" }, rawHeaders: ["Host", "localhost"], socket };
		this.exchange = new NodeExchange(request as unknown as IncomingMessage, this as unknown as ServerResponse);
	}

	writeHead(status: number, headers: readonly string[]): void {
		this.#status = status;
		this.#headers = headers;
	}

	write(data: string | Uint8Array): void {
		this.#body += typeof data === "string" ? data : Buffer.from(data).toString("latin1");
	}

	end(data: string | Uint8Array = ""): void {
		this.write(data);
		const head = [this.#status, ...this.#headers].join("\n");
		const [, index = "0"] = /\nX-Consul-Index\n(\d+)/.exec(head) ?? [];
		this.#onResponse({ status: this.#status, head, index: Number(index), body: this.#body });
	}

	destroy(): void {
		this.destroyed = true;
		this.emit("close");
		this.#onResponse(undefined);
	}
}
