import { encodeJson } from "../../../lib/json/index.ts";

/**
 * Formats Server-Sent Events. A stream yields each event in one or more pieces, and the first and last piece are always
 * strings.
 */

export const eventEnd = "\n\n";

/** Returns the text that precedes the data of an event. The data must be a single line. */
export function eventStart(event: string, id: string | undefined): string {
	return `${id === undefined ? "" : `id: ${id}\n`}event: ${event}\ndata: `;
}

export function formatEvent(event: string, id: string | undefined, data: string): string {
	return eventStart(event, id) + data + eventEnd;
}

/** Returns the final event of a stream that has failed. */
export function errorEvent(message: string): string {
	return formatEvent("error", undefined, encodeJson(message));
}

export function isErrorEvent(piece: Uint8Array | string): boolean {
	return typeof piece === "string" && piece.startsWith(eventStart("error", undefined));
}

/** Returns the ID of the event that begins with this piece, if it has one. */
export function parseEventId(piece: Uint8Array | string): string | undefined {
	return typeof piece === "string" ? /^id: (.*)/.exec(piece)?.[1] : undefined;
}

/** Returns whether this is the last piece of an event or a comment. */
export function endsEvent(piece: Uint8Array | string): boolean {
	return typeof piece === "string" && piece.endsWith(eventEnd);
}
