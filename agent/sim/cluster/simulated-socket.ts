import { EventEmitter } from "node:events";
import type { Socket } from "node:net";

/** An answer on a simulated connection. */
export interface HttpResponse {
	readonly status: number;
	/** The first lines up to the headers that change with the time. */
	readonly head: string;
	readonly index: number;
	readonly body: string;
}

const headEnd = "\r\n";

/** The part of a socket that quick connections use. Each answer is written at once, because they are small. */
export class SimulatedSocket extends EventEmitter {
	readonly remoteAddress = "10.2.2.2";
	readonly remotePort = 40_000;
	readonly writable = true;
	readonly readable = true;
	readonly writableNeedDrain = false;
	readonly writableLength = 0;
	onAnswer: ((response: HttpResponse | undefined) => void) | undefined;

	/** Returns the end of each answer's head. */
	static readonly headEnd = (): string => headEnd;

	get socket(): Socket {
		return this as unknown as Socket;
	}

	/** Sends a request to the server. */
	request(url: string, token: string): void {
		const secret = token === "" ? "" : `X-Consul-Token: ${token}\r\n`;
		this.emit("data", Buffer.from(`GET ${url} HTTP/1.1\r\nHost: localhost\r\n${secret}\r\n`));
	}

	write(data: string | Uint8Array): boolean {
		const text = typeof data === "string" ? data : Buffer.from(data).toString("latin1");
		const end = text.indexOf("\r\n\r\n");
		const head = text.slice(0, end);
		const [, status = "0"] = /^HTTP\/1\.1 (\d+)/.exec(head) ?? [];
		const [, index = "0"] = /\r\nX-Consul-Index: (\d+)/.exec(head) ?? [];
		this.onAnswer?.({ status: Number(status), head, index: Number(index), body: text.slice(end + 4) });
		return true;
	}

	cork(): void {}

	uncork(): void {}

	pause(): void {}

	end(): void {
		this.destroy();
	}

	unshift(): void {
		throw new Error("the request was not quick");
	}

	destroy(): void {
		this.onAnswer?.(undefined);
	}
}
