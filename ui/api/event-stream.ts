import { parseServerSentEvents } from "../../lib/formats/server-sent-events.ts";
import { request } from "./request.ts";
import { mayStream } from "./stream-turn.ts";

/** An endpoint to watch, and the index of the data that the page already has. */
export interface Watched {
	readonly path: string;
	readonly index: number;
}

/** A server-sent event from an endpoint that was requested with `?stream&delta`. `data` is JSON. */
export interface StreamEvent {
	readonly name: string;
	readonly data: string;
}

/**
 * The agent sends a keep-alive comment every 30 seconds, so a connection that is silent for this long is considered
 * dead.
 */
const silenceMaxMs = 45_000;

/**
 * Reads the stream of an endpoint, starting at `index`. Runs until an error occurs or `signal` is aborted. In a window
 * that may not stream, it returns at once.
 */
export async function readEvents(
	{ path, index }: Watched,
	signal: AbortSignal,
	onEvent: (event: StreamEvent) => void,
): Promise<void> {
	if (!mayStream.peek()) return;

	const silence = new AbortController();
	const withSilenceTimeout = <T>(promise: Promise<T>): Promise<T> => {
		const timer = setTimeout(() => silence.abort(new Error("the agent stopped sending data")), silenceMaxMs);
		return promise.finally(() => clearTimeout(timer));
	};

	const response = await withSilenceTimeout(
		request(`${path}${path.includes("?") ? "&" : "?"}stream&delta`, AbortSignal.any([signal, silence.signal]), {
			Accept: "text/event-stream",
			"Last-Event-ID": String(index),
		}),
	);

	// Safari cannot iterate over a response's body.
	async function* readChunks(): AsyncGenerator<Uint8Array> {
		const reader = response.body?.getReader();
		for (;;) {
			const chunk = reader && (await withSilenceTimeout(reader.read()));
			if (chunk === undefined || chunk.done) return;
			yield chunk.value;
		}
	}

	for await (const { event, data } of parseServerSentEvents(readChunks())) {
		if (event === "error") throw new Error("the agent ended the stream");
		if (event !== "comment") onEvent({ name: event, data });
	}
	throw new Error("the agent closed the connection");
}
