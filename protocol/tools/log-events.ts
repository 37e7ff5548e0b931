// The lines in the log of disco-template that `disco dev` reacts to. Both programs take the text from here, so that
// rewording a line cannot break `disco dev`.

/** The start of each event's log message. */
export const logEvents = {
	rendered: "rendered",
	programStarted: "started program:",
	haproxyReloaded: "reloaded HAProxy",
} as const;

export type LogEvent = keyof typeof logEvents | "warning" | "error";

/** Returns the event that a line of output reports, or undefined if it is none of them. */
export function parseLogEvent(line: string): LogEvent | undefined {
	if (line.includes("[WARN]")) return "warning";
	// HAProxy writes [ALERT], and an error that stops disco-template starts with the program's name.
	if (/\[(?:ERR|ERROR|ALERT)\]|^disco-template: /.test(line)) return "error";

	const mentions = (text: string) => `${line} `.includes(` ${text} `);
	return (["programStarted", "haproxyReloaded", "rendered"] as const).find((event) => mentions(logEvents[event]));
}
