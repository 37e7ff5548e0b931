import type { CommandIo } from "../../command.ts";

/** An event that is shown in the web UI. */
export interface DevEvent {
	readonly Time: string;
	/**
	 * `up` and `down` are an instance's health changes, `file` concerns the rendered file, `proxy` concerns HAProxy, and
	 * `note` is anything else.
	 */
	readonly Kind: "up" | "down" | "file" | "proxy" | "note";
	readonly Text: string;
}

/** Prints each event as a line in the terminal and keeps it for the web UI. */
export interface Journal {
	report(kind: DevEvent["Kind"], text: string): void;
	/** The last `eventsMax` events, oldest first. */
	readonly events: readonly DevEvent[];
	/** Returns the text in bold if the output is a terminal. */
	strong(text: string): string;
}

const eventsMax = 100;
/** The ANSI color code for each kind of event. */
const colorCodes: Readonly<Record<DevEvent["Kind"], number>> = { up: 32, down: 31, file: 36, proxy: 35, note: 33 };

export function createJournal(io: CommandIo): Journal {
	const usesColor = process.stdout.isTTY === true && io.env["NO_COLOR"] === undefined;
	const applyStyle = (code: number, text: string) => (usesColor ? `\u001b[${code}m${text}\u001b[0m` : text);
	const events: DevEvent[] = [];

	return {
		events,
		strong: (text) => applyStyle(1, text),
		report(kind, text) {
			const time = new Date();
			events.push({ Time: time.toISOString(), Kind: kind, Text: text });
			if (events.length > eventsMax) events.shift();
			io.stdout(`${time.toTimeString().slice(0, 8)}  ${applyStyle(colorCodes[kind], text)}\n`);
		},
	};
}
