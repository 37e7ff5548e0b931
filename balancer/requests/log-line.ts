/** The record that HAProxy logs for a request. Its format is defined in requests.ctmpl. */
export interface LogLine {
	readonly time: string;
	readonly client: string;
	/** HAProxy's two-letter termination state, such as `--` for a normal end. */
	readonly termination: string;
	readonly backend: string;
	readonly server: string;
	/**
	 * The rule that rejected the request, if the status does not identify it: `banned`, or the value of `txn.refused`.
	 */
	readonly rule: string;
	/** Whether a client outside the private networks requested a private name. */
	readonly isOutsider: boolean;
	/** Whether it is a connection to an internal name, `tcp://NAME.internal`. */
	readonly isInside: boolean;
	readonly status: number;
	readonly durationMs: number;
	readonly scheme: string;
	readonly host: string;
	readonly method: string;
	readonly path: string;
	/** The port of a TCP connection; 0 for HTTP requests. */
	readonly port: number;
	/** The number of open requests in the backend; 0 if the template does not send it. */
	readonly backendOpen: number;
	/** The bytes that the client has sent, including the headers; undefined if the template does not send them. */
	readonly sentBytes: number | undefined;
	/** The `Content-Length` of the request; 0 if it has none, or if the template does not send it. */
	readonly bodyBytes: number;
	/** The part of `durationMs` until hold.lua released the request; undefined if it was not held. */
	readonly heldMs: number | undefined;
}

const pathLengthMax = 200;
const methodLengthMax = 20;

/** Matches a request's syslog line, and captures its time, its fields, the open requests and its two sizes. */
const requestLinePattern =
	/^<\d+>1 (\S+) \S+ \S+ \S+ \S+ \[disco r="((?:[^"\\]|\\.)*)(?:" open="(\d*)[^"]*(?:" sent="(\d+)(?:" length="(\d+))?)?)?/;
/** Matches the rest of a held request's record, and captures HAProxy's timer `TR`, which includes the hold. */
const heldPattern = /^[^\]]* held="\d+ (\d+)"/;
/** Matches the placeholders that HAProxy logs for a field without a value. */
const emptyFieldPattern = /^(?:-|<BADREQ>|<NOSRV>)$/;

/**
 * Parses a request record. Returns undefined for other lines, such as HAProxy's notices.
 *
 * The record is the structured data of a syslog line (RFC 5424):
 * `[disco r="FIELDS" open="COUNT" sent="BYTES" length="BYTES" held="SINCE MILLISECONDS"]`.
 *
 * The fields are separated by spaces, and `-` stands for an empty one. Their positions are: 0 client, 1 termination
 * state, 2 backend, 3 server, 4 banned, 5 rule, 6 outsider, 7 status, 8 duration, 9 host in hex, 10 scheme, 11 method,
 * 12 path. For a TCP connection, 11 is the frontend and 12 the port.
 */
export function parseLogLine(line: string): LogLine | undefined {
	const [start = "", time = "", record = "", openCount = 0, sentBytes, bodyBytes = 0] =
		requestLinePattern.exec(line) ?? [];
	const fields = record.split(" ").map((text) => (emptyFieldPattern.test(text) ? "" : text));
	if (fields.length < 12 || Number.isNaN(Date.parse(time))) return undefined;

	const field = (position: number) => fields[position] ?? "";
	const numberField = (position: number) => Math.max(Number(field(position)) || 0, 0);
	const isConnection = field(10) === "tcp";
	const path = isConnection ? "" : decodePath(field(12));
	const [, heldMs] = heldPattern.exec(line.slice(start.length)) ?? [];

	return {
		time: new Date(time).toISOString(),
		client: field(0),
		termination: field(1),
		backend: field(2),
		server: field(3),
		rule: field(4) === "" ? field(5) : "banned",
		isOutsider: field(6) !== "",
		status: numberField(7),
		durationMs: numberField(8),
		host: printable(Buffer.from(field(9), "hex").toString("latin1")).slice(0, pathLengthMax),
		scheme: field(10),
		isInside: isConnection && field(11).startsWith("inside_"),
		method: isConnection ? "" : printable(field(11)).slice(0, methodLengthMax),
		path: printable(path.length > pathLengthMax ? `${path.slice(0, pathLengthMax)}...` : path),
		port: isConnection ? numberField(12) : 0,
		backendOpen: Number(openCount),
		sentBytes: sentBytes === undefined ? undefined : Number(sentBytes),
		bodyBytes: Number(bodyBytes),
		heldMs: heldMs === undefined ? undefined : Number(heldMs),
	};
}

/** Drops the query string, undoes HAProxy's backslash escapes, and turns its `#XX` escapes into `%XX`. */
function decodePath(loggedPath: string): string {
	return loggedPath
		.replace(/\?.*/, "")
		.replaceAll(/\\(.)/g, "$1")
		.replaceAll(/#(?=[0-9A-F]{2})/g, "%");
}

/** Percent-encodes all bytes other than visible ASCII, so that no control characters reach readers of the log. */
function printable(text: string): string {
	return text.replaceAll(/[^!-~]/g, (byte) => `%${byte.charCodeAt(0).toString(16).toUpperCase().padStart(2, "0")}`);
}
