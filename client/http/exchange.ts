import type { IncomingHttpHeaders } from "node:http";
import type { TransportRequest } from "./transport.ts";

/** A complete HTTP response with any status. */
export interface Answer {
	readonly status: number;
	readonly headers: IncomingHttpHeaders;
	readonly body: Buffer;
}

/** A request in progress on the quick client (quick-reads.ts), with the callbacks that settle its promise. */
export interface Exchange {
	readonly request: TransportRequest;
	/** The serialized request. */
	readonly text: string;
	/** The maximum size of the response body. */
	readonly bytesMax: number;
	/** Takes undefined if the quick client cannot parse the response, so that the caller falls back to `node:http`. */
	readonly resolve: (response: Answer | undefined) => void;
	readonly reject: (error: Error) => void;
	/** How many keep-alive connections turned out to be closed when this request tried to use them. */
	staleAttempts: number;
}
