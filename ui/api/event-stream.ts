import { request } from "./request.ts";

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

/** Reads the stream of an endpoint, starting at `index`. Runs until an error occurs or `signal` is aborted. */
export async function readEvents(
	{ path, index }: Watched,
	signal: AbortSignal,
	onEvent: (event: StreamEvent) => void,
): Promise<never> {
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

	const reader = response.body?.pipeThrough(new TextDecoderStream()).getReader();
	let partialLine = "";
	let name = "";
	for (;;) {
		const chunk = reader && (await withSilenceTimeout(reader.read()));
		if (chunk === undefined || chunk.done) throw new Error("the agent closed the connection");

		// A chunk may end in the middle of a line, so carry its last line over to the next chunk.
		const lines = chunk.value.split("\n");
		lines[0] = partialLine + lines[0];
		partialLine = lines.pop() ?? "";

		for (const line of lines) {
			if (line === "event: error") throw new Error("the agent ended the stream");
			if (line.startsWith("event: ")) name = line.slice("event: ".length);
			else if (line.startsWith("data: ")) onEvent({ name, data: line.slice("data: ".length) });
		}
	}
}
