import { DiscoError } from "../errors.ts";

/** An event in a stream. `id` is the most recent ID that the stream has sent. */
export interface ServerSentEvent {
	/**
	 * The event's name, or `message` if it has none. `comment` stands for a comment line, which only serves as a
	 * heartbeat.
	 */
	readonly event: string;
	readonly id: string;
	readonly data: string;
}

/** Maximum size of an event, the same as the default maximum size of a response. */
const eventBytesMax = 256 * 1024 * 1024;
const lineFeed = 0x0a;
/** Captures the name and the value in a line of the form `NAME: VALUE`. The colon and the value are optional. */
const fieldPattern = /^([^:]*)(?:: ?([\s\S]*))?$/;

/**
 * Parses a stream of server-sent events (WHATWG HTML section 9.2.6), however it is split into chunks. An incomplete
 * event at the end is ignored. Error: `ANSWER_TOO_LARGE`.
 */
export async function* parseServerSentEvents(
	body: AsyncIterable<Uint8Array>,
): AsyncGenerator<ServerSentEvent, void, undefined> {
	const decoder = new TextDecoder("utf-8");
	// The text after the last line break, kept in pieces so that a long line is not joined again for every chunk.
	let pendingText: string[] = [];

	// These describe the event that is being read. Only `id` carries over to the next event.
	let sizeBytes = 0;
	let event = "";
	let id = "";
	let dataLines: string[] = [];

	for await (const chunk of body) {
		sizeBytes += chunk.length;
		if (sizeBytes > eventBytesMax) {
			throw new DiscoError("ANSWER_TOO_LARGE", `an event is larger than ${eventBytesMax} bytes; request less data`);
		}

		pendingText.push(decoder.decode(chunk, { stream: true }));
		if (!chunk.includes(lineFeed)) continue;

		const lines = pendingText.join("").split("\n");
		pendingText = [lines.pop() ?? ""];
		for (const rawLine of lines) {
			const line = rawLine.endsWith("\r") ? rawLine.slice(0, -1) : rawLine;
			// An empty line ends the event.
			if (line === "") {
				if (dataLines.length > 0) yield { event: event === "" ? "message" : event, id, data: dataLines.join("\n") };
				event = "";
				dataLines = [];
				sizeBytes = 0;
				continue;
			}

			// A line that starts with the colon has no name, and is a comment.
			const [, name = "", value = ""] = fieldPattern.exec(line) ?? [];
			if (name === "") yield { event: "comment", id, data: value };
			else if (name === "event") event = value;
			else if (name === "data") dataLines.push(value);
			else if (name === "id") id = value;
		}
	}
}
