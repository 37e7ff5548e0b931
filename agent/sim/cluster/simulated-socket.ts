import { EventEmitter } from "node:events";
import type { Socket } from "node:net";

/** A response received on a simulated connection. */
export interface HttpResponse {
	readonly status: number;
	/**
	 * The status line and the headers. Headers that vary over time are left out (see `headEnd`), so that heads can be
	 * compared.
	 */
	readonly head: string;
	/** The value of `X-Consul-Index`, or 0. */
	readonly index: number;
	readonly body: string;
}

const headEnd = "\r\n";

/**
 * Implements the part of a socket that `QuickConnection` uses. Responses are small, so each arrives in a single write.
 */
export class SimulatedSocket extends EventEmitter {
	readonly remoteAddress = "10.2.2.2";
	readonly remotePort = 40_000;
	readonly writable = true;
	readonly readable = true;
	readonly writableNeedDrain = false;
	readonly writableLength = 0;
	// Called with each response, or with undefined when the connection is closed.
	onResponse: ((response: HttpResponse | undefined) => void) | undefined;

	/** Returns the text that terminates the head of each response. A real server adds headers such as `Date` here. */
	static readonly headEnd = (): string => headEnd;

	get socket(): Socket {
		return this as unknown as Socket;
	}

	/** Sends a request to the server. */
	request(url: string, token: string): void {
		const tokenHeader = token === "" ? "" : `X-Consul-Token: ${token}\r\n`;
		this.emit("data", Buffer.from(`GET ${url} HTTP/1.1\r\nHost: localhost\r\n${tokenHeader}\r\n`));
	}

	write(data: string | Uint8Array): boolean {
		const text = typeof data === "string" ? data : Buffer.from(data).toString("latin1");
		const end = text.indexOf("\r\n\r\n");
		const head = text.slice(0, end);

		const [, status = "0"] = /^HTTP\/1\.1 (\d+)/.exec(head) ?? [];
		const [, index = "0"] = /\r\nX-Consul-Index: (\d+)/.exec(head) ?? [];

		this.onResponse?.({ status: Number(status), head, index: Number(index), body: text.slice(end + 4) });
		return true;
	}

	cork(): void {}

	uncork(): void {}

	pause(): void {}

	end(): void {
		this.destroy();
	}

	/** Called only when a connection is handed over to node:http, which the simulation does not support. */
	unshift(): void {
		throw new Error("the request did not take the fast path");
	}

	destroy(): void {
		this.onResponse?.(undefined);
	}
}
