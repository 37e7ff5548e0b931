import type { IncomingHttpHeaders } from "node:http";
import type { TransportRequest } from "./transport.ts";

/** A complete answer with any status. */
export interface Answer {
	readonly status: number;
	readonly headers: IncomingHttpHeaders;
	readonly body: Buffer;
}

/** One request, and how to end it. */
export interface Exchange {
	readonly request: TransportRequest;
	/** The request as it is sent. */
	readonly text: string;
	readonly bytesMax: number;
	readonly resolve: (response: Answer | undefined) => void;
	readonly reject: (error: Error) => void;
	/** How many kept connections were closed when this request used them. */
	stale: number;
}
