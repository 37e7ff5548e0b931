import type { IncomingHttpHeaders } from "node:http";
import { outsideHeader } from "../../../lib/routes/web-ui.ts";
import { isPlainPath } from "../handler/paths.ts";

/** A complete HTTP request in a common form, which a quick connection can handle without node:http. */
export interface QuickRequest {
	readonly method: string;
	/** Path and query exactly as received. */
	readonly url: string;
	readonly path: string;
	/** The text after the `?`. */
	readonly search: string;
	readonly head: QuickHead;
	/** Shares memory with the received data. */
	readonly body: Uint8Array;
	readonly hasBody: boolean;
	/** Number of bytes in the received data that belong to this request. */
	readonly sizeBytes: number;
}

/**
 * The raw header lines and their parsed form. A client usually sends the same lines with every request, so the
 * connection reuses this object.
 */
export interface QuickHead {
	readonly lines: string;
	readonly headers: IncomingHttpHeaders;
	readonly contentLength: number | undefined;
}

/** Maximum combined size of the request line and headers. Longer requests are left to node:http. */
const headBytesMax = 16 * 1024;

const noBody = new Uint8Array();

/**
 * Captures the method, the path and the query. The query may contain any printable ASCII character except space and
 * `#`.
 */
const requestLinePattern = /^(GET|PUT|DELETE) (\/v1\/[^\s?#]*)(?:\?([!-"$-~]*))? HTTP\/1\.1$/;
const headerLinePattern = /^([A-Za-z][A-Za-z0-9-]*):([\t -~]*)$/;

/** Headers that change the meaning of the connection or of the body. node:http handles them. */
const unusualHeaders = new Set([
	"expect",
	"http2-settings",
	"keep-alive",
	"proxy-connection",
	"te",
	"trailer",
	"transfer-encoding",
	"upgrade",
	// Marks requests that came from outside through the balancer. They must not receive responses that were cached for
	// local programs or shared with them.
	outsideHeader,
]);

/**
 * Parses the request at the start of `chunk`. Returns undefined if it is incomplete, uncommon or in any way ambiguous;
 * node:http then reads it from the first byte. `previous` is the head of the previous request on this connection. A
 * caller that has already converted `chunk` to a string can pass that as `text`.
 */
export function parseQuickRequest(
	chunk: Buffer,
	previous: QuickHead | undefined,
	text = chunk.toString("latin1", 0, Math.min(chunk.length, headBytesMax)),
): QuickRequest | undefined {
	const lineEnd = text.indexOf("\r\n");
	const headEnd = text.indexOf("\r\n\r\n", lineEnd);
	if (lineEnd < 0 || headEnd < 0) return undefined;

	const line = requestLinePattern.exec(text.slice(0, lineEnd));
	if (line === null) return undefined;
	const [, method = "", path = "", search] = line;
	if (!isPlainPath(path)) return undefined;

	const lines = text.slice(lineEnd + 2, headEnd);
	const head = previous?.lines === lines ? previous : parseHead(lines);
	if (head === undefined) return undefined;
	const { contentLength } = head;
	if (method === "GET" && contentLength !== undefined) return undefined;

	const bodyStart = headEnd + 4;
	const sizeBytes = bodyStart + (contentLength ?? 0);
	if (sizeBytes > chunk.length) return undefined;

	return {
		method,
		url: search === undefined ? path : `${path}?${search}`,
		path,
		search: search ?? "",
		head,
		body: sizeBytes === bodyStart ? noBody : chunk.subarray(bodyStart, sizeBytes),
		hasBody: contentLength !== undefined && contentLength > 0,
		sizeBytes,
	};
}

/** Matches a request line that may contain bytes that should have been percent-encoded. */
const rawRequestLinePattern = /^([A-Z]{1,16} [!-~\x80-\xff]+ HTTP\/1\.[01])\r\n/;
/** Matches bytes that are not ASCII. Shells and older programs send them unencoded, as in `?note=läuft`. */
const nonAsciiPattern = /[\x80-\xff]/;

/**
 * Percent-encodes the URL of the first request in `chunk`, because node:http rejects raw UTF-8 there, unlike Go.
 * Returns undefined if nothing needs encoding.
 */
export function withEscapedUrl(chunk: Buffer): Buffer | undefined {
	const [, line] = rawRequestLinePattern.exec(chunk.toString("latin1", 0, Math.min(chunk.length, headBytesMax))) ?? [];
	if (line === undefined || !nonAsciiPattern.test(line)) return undefined;
	const escaped = line.replaceAll(/[\x80-\xff]/g, (byte) => `%${byte.charCodeAt(0).toString(16).toUpperCase()}`);
	return Buffer.concat([Buffer.from(escaped, "latin1"), chunk.subarray(line.length)]);
}

/** Returns the request with `Connection: close`, so that the client sends its next one on a new connection. */
export function asLastRequest(chunk: Buffer): Buffer {
	const lineEnd = chunk.indexOf("\r\n") + 2;
	return Buffer.concat([chunk.subarray(0, lineEnd), Buffer.from("Connection: close\r\n"), chunk.subarray(lineEnd)]);
}

/** Parses header lines. Returns undefined if the request should be left to node:http because of one of them. */
export function parseHead(lines: string): QuickHead | undefined {
	const headers = Object.create(null) as Record<string, string>;
	for (const line of lines.split("\r\n")) {
		const [, rawName, paddedValue = ""] = headerLinePattern.exec(line) ?? [];
		const value = paddedValue.trim();
		if (rawName === undefined || value.includes("\t")) return undefined;

		const name = rawName.toLowerCase();
		// Leave repeated headers to node:http, which keeps the first, the last or all values, depending on the header.
		if (unusualHeaders.has(name) || name in headers) return undefined;
		if (name === "connection" && value.toLowerCase() !== "keep-alive") return undefined;
		headers[name] = value;
	}

	const { host, "content-length": length } = headers;
	if (host === undefined || (length !== undefined && !/^\d{1,9}$/.test(length))) return undefined;

	// Ignore the content type that the client claims, because each endpoint decides how to read its body.
	delete headers["content-type"];
	return { lines, headers, contentLength: length === undefined ? undefined : Number(length) };
}
