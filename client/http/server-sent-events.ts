import { DiscoError } from "../../lib/errors.ts";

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

/**
 * Parses a stream of server-sent events (WHATWG HTML section 9.2.6), however it is split into chunks. An incomplete
 * event at the end is ignored. Error: `ANSWER_TOO_LARGE`.
 */
export async function* parseServerSentEvents(
	body: AsyncIterable<Buffer>,
): AsyncGenerator<ServerSentEvent, void, undefined> {
	const decoder = new TextDecoder("utf-8");
	// The text after the last line break, kept in pieces so that a long line is not joined again for every chunk.
	let pendingText: string[] = [];
	let sizeBytes = 0;
	let event = "";
	let id = "";
	let data: string[] = [];

	for await (const chunk of body) {
		sizeBytes += chunk.length;
		if (sizeBytes > eventBytesMax) {
			throw new DiscoError("ANSWER_TOO_LARGE", `an event is larger than ${eventBytesMax} bytes; request less data`);
		}

		pendingText.push(decoder.decode(chunk, { stream: true }));
		if (!chunk.includes(0x0a)) continue;

		const lines = pendingText.join("").split("\n");
		pendingText = [lines.pop() ?? ""];
		for (const rawLine of lines) {
			const line = rawLine.endsWith("\r") ? rawLine.slice(0, -1) : rawLine;
			// An empty line ends the event.
			if (line === "") {
				if (data.length > 0) yield { event: event === "" ? "message" : event, id, data: data.join("\n") };
				event = "";
				data = [];
				sizeBytes = 0;
				continue;
			}

			// A line has the form `NAME: VALUE`. If it starts with the colon, it is a comment.
			const [, name = "", value = ""] = /^([^:]*)(?:: ?([\s\S]*))?$/.exec(line) ?? [];
			if (name === "") yield { event: "comment", id, data: value };
			else if (name === "event") event = value;
			else if (name === "data") data.push(value);
			else if (name === "id") id = value;
		}
	}
}
