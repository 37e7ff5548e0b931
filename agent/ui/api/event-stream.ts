import { request } from "./request.ts";

/** An endpoint to watch, and the index of the data that the page already has. */
export interface Watched {
	readonly path: string;
	readonly index: number;
}

/** An event of `?stream&delta`. `data` is JSON. */
export interface StreamEvent {
	readonly name: string;
	readonly data: string;
}

/** The server sends a comment every 30 seconds. A connection that is silent for longer is dead. */
const silenceMaxMs = 45_000;

/** Reads the stream of an endpoint, starting at `index`. Runs until an error occurs or `signal` is aborted. */
export async function readEvents(
	{ path, index }: Watched,
	signal: AbortSignal,
	onEvent: (event: StreamEvent) => void,
): Promise<never> {
	const silence = new AbortController();
	const hear = <T>(sound: Promise<T>): Promise<T> => {
		const timer = setTimeout(() => silence.abort(new Error("the agent stopped sending data")), silenceMaxMs);
		return sound.finally(() => clearTimeout(timer));
	};

	const response = await hear(
		request(`${path}${path.includes("?") ? "&" : "?"}stream&delta`, AbortSignal.any([signal, silence.signal]), {
			Accept: "text/event-stream",
			"Last-Event-ID": String(index),
		}),
	);

	const reader = response.body?.pipeThrough(new TextDecoderStream()).getReader();
	let line = "";
	let name = "";
	for (;;) {
		const piece = reader && (await hear(reader.read()));
		if (piece === undefined || piece.done) throw new Error("the agent closed the connection");

		const lines = piece.value.split("\n");
		lines[0] = line + lines[0];
		line = lines.pop() ?? "";

		for (const each of lines) {
			if (each === "event: error") throw new Error("the agent ended the stream");
			if (each.startsWith("event: ")) name = each.slice("event: ".length);
			else if (each.startsWith("data: ")) onEvent({ name, data: each.slice("data: ".length) });
		}
	}
}
