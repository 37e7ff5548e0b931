import type { MessagePort, Worker } from "node:worker_threads";
import type { HttpTls } from "../handler/options.ts";
import type { ReadLimits } from "../handler/route.ts";
import type { QuickLimits } from "../quick/quick-connections.ts";
import type { EncodedBody } from "../wire/encode-body.ts";
import type { PipeName } from "./socket-pipe.ts";
import type { Stamp } from "./versions.ts";

/** The settings with which a front thread starts. */
export interface FrontSettings {
	readonly versions: SharedArrayBuffer;
	readonly pipe: PipeName;
	readonly limits: QuickLimits;
	/** Maximum size of the request line and headers. */
	readonly headerBytesMax: number;
	/** For connections with TLS. */
	readonly tls: HttpTls | undefined;
	/** Further parts of the thread: the address and settings of each. */
	readonly parts: readonly { readonly program: string; readonly settings: unknown }[];
	readonly waits: Pick<ReadLimits, "waitDefaultMs" | "waitMaxMs">;
	/** The quick routes with their methods. A path that ends with a slash includes everything below it. */
	readonly routes: readonly { readonly path: string; readonly methods: Readonly<Record<string, true>> }[];
}

/** Messages to the main thread. `connection` is the number that the main thread gave to a connection. */
export type FromFront =
	| {
			readonly kind: "request";
			/** The thread's number for the request. */
			readonly request: number;
			readonly connection: number;
			readonly method: string;
			readonly url: string;
			/** The query to use. It has another `wait` than the URL if the thread itself watches the time. */
			readonly search: string;
			/** The header lines. */
			readonly lines: string;
			/** Undefined if the request has none. */
			readonly body: Uint8Array | undefined;
	  }
	/** The connection comes back through the pipe, because its next request is unusual or the thread ends. `data` was already read. */
	| {
			readonly kind: "back";
			readonly connection: number;
			readonly data: Uint8Array;
			readonly stream?: string | undefined;
	  }
	| { readonly kind: "gone"; readonly connection: number }
	/** The TLS handshake of a connection failed, which is then closed. */
	| { readonly kind: "unsafe"; readonly connection: number; readonly error: string }
	/** No client waits for the answer any more. */
	| { readonly kind: "cancel"; readonly request: number }
	/** Asks for the next part of a stream. */
	| { readonly kind: "more"; readonly request: number }
	/** Requests to a route that were answered without the main thread. */
	| { readonly kind: "answered"; readonly path: string; readonly count: number; readonly sumMs: number }
	| PartMessage
	/** UDP packets arrive faster than the thread can answer them. */
	| { readonly kind: "udp-busy" }
	/** Asks for `caught-up` when the main thread has received the earlier messages. */
	| { readonly kind: "caught-up?" }
	| { readonly kind: "alive" };

/** The main thread's messages about a request. */
export type AboutRequest =
	| {
			readonly kind: "answer";
			readonly request: number;
			readonly head: string;
			readonly body: FrontBody | undefined;
			/** Present if the answer may be repeated. */
			readonly repeat: { readonly stamp: Stamp; readonly path: string } | undefined;
			/** The answer contains at least this many changes (`VersionReader.changesNow`). */
			readonly changes: number;
	  }
	/** Closes the connection of a request that failed. */
	| { readonly kind: "drop"; readonly request: number }
	/** The answer is an event stream. Each further part follows a message `more`. */
	| { readonly kind: "stream-part"; readonly request: number; readonly part: StreamPart; readonly isShareable: boolean }
	| { readonly kind: "stream-end"; readonly request: number };

/** An event of a stream, or a part of a long one. */
export interface StreamPart {
	/** The head of the answer, in the first part. That part contains no event. */
	readonly head: string | undefined;
	readonly chunk: Uint8Array;
	readonly id: string | undefined;
	readonly endsEvent: boolean;
	/** Whether the stream has failed. It then ends, so it must not be shared with others. */
	readonly isError: boolean;
}

export type ToFront =
	| AboutRequest
	/** A connection arrives through the pipe in the middle of a stream, which this request continues. */
	| { readonly kind: "continue"; readonly connection: number; readonly stream: string }
	| { readonly kind: "close"; readonly which: "idle" | "all" }
	/** Returns all connections to the main thread. */
	| { readonly kind: "end" }
	/** Returns half of the connections that cause the thread's load, so that another thread can take them. */
	| { readonly kind: "release-half" }
	/** Other TLS settings for new connections. */
	| { readonly kind: "tls"; readonly tls: HttpTls }
	| PartMessage
	/** These two call the methods of the thread's `UdpReader`. */
	| { readonly kind: "udp-first"; readonly isFirst: boolean }
	| { readonly kind: "udp-help" }
	| { readonly kind: "caught-up" }
	| { readonly kind: "alive?" };

/** A message between the two ends of a part (`FrontPart`). */
interface PartMessage {
	readonly kind: "part";
	/** Its position in `FrontSettings.parts`. */
	readonly part: number;
	readonly message: unknown;
}

/** An answer of the main thread, as a front thread uses it. Clients that get the same answer share the body. */
export interface MainAnswer {
	readonly head: string;
	readonly body: EncodedBody | undefined;
	readonly changes: number;
}

export type FrontBody = Pick<EncodedBody, "content" | "byteLength" | "isAscii">;

/** What a front thread has to know about a new connection. */
export interface ConnectionKind {
	/** Whether it has already had a request. */
	readonly isUsed: boolean;
	/** Whether it begins with a TLS handshake. */
	readonly isSecure: boolean;
	/** Whether a message `continue` belongs to it. */
	readonly hasStream: boolean;
}

/** Returns the number of the connection that is the `count`th one of a thread. It contains the connection's kind. */
export function numberOf(count: number, { isUsed, isSecure, hasStream }: ConnectionKind): number {
	return 8 * count + (hasStream ? 4 : 0) + (isUsed ? 2 : 0) + (isSecure ? 1 : 0);
}

export function kindOf(connection: number): ConnectionKind {
	return { hasStream: connection % 8 >= 4, isUsed: connection % 4 >= 2, isSecure: connection % 2 === 1 };
}

/** Collects the messages of one turn of the event loop, because waking the other thread costs more than a message. */
export class Outbox<Message> {
	readonly #port: Pick<MessagePort | Worker, "postMessage">;
	#messages: Message[] = [];

	constructor(port: Pick<MessagePort | Worker, "postMessage">) {
		this.#port = port;
	}

	send(message: Message): void {
		this.#messages.push(message);
		if (this.#messages.length === 1) setImmediate(this.#flush);
	}

	readonly #flush = (): void => {
		const messages = this.#messages;
		this.#messages = [];
		this.#port.postMessage(messages);
	};
}

/** Returns bytes that can be sent alone. Sending a part of a larger buffer would copy all of it. */
export function ownBytes(bytes: Uint8Array): Uint8Array {
	return bytes.byteLength === bytes.buffer.byteLength ? bytes : new Uint8Array(bytes);
}
