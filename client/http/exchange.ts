import type { IncomingHttpHeaders } from "node:http";
import type { TransportRequest } from "./transport.ts";

/** A complete HTTP response with any status. */
export interface Answer {
	readonly status: number;
	readonly headers: IncomingHttpHeaders;
	readonly body: Buffer;
}

/** A request in flight, with the callbacks that settle it. */
export interface Exchange {
	readonly request: TransportRequest;
	/** The serialized request. */
	readonly text: string;
	readonly bytesMax: number;
	readonly resolve: (response: Answer | undefined) => void;
	readonly reject: (error: Error) => void;
	/** How many keep-alive connections turned out to be closed when this request tried to use them. */
	staleAttempts: number;
}
