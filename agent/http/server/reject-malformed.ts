import type { Duplex } from "node:stream";
import { errorCode } from "../../../lib/errors.ts";

type ErrorResponse = readonly [status: string, text: (headerBytesMax: number) => string];

/** Maps Node's error codes to a status line and an explanation. */
const responses: Readonly<Record<string, ErrorResponse>> = {
	HPE_HEADER_OVERFLOW: [
		"431 Request Header Fields Too Large",
		(max) =>
			`The request line and headers are larger than ${max} bytes. Raise http_config.max_header_bytes to allow more.`,
	],
	HPE_INVALID_URL: ["400 Bad Request", () => "The URL contains characters that must be percent-encoded."],
	HPE_CHUNK_EXTENSIONS_OVERFLOW: ["413 Payload Too Large", () => "The chunk extensions are too large."],
	ERR_HTTP_REQUEST_TIMEOUT: ["408 Request Timeout", () => "The request did not arrive in time."],
};
const notHttp: ErrorResponse = ["400 Bad Request", () => "This is not an HTTP request."];

/** Responds to a request that node:http could not parse, and closes its connection. */
export function rejectMalformed(error: Error, socket: Duplex, headerBytesMax: number): void {
	const code = errorCode(error);
	if (!socket.writable || code === "ECONNRESET" || code === "EPIPE") {
		socket.destroy();
		return;
	}

	const knownResponse = code !== undefined && Object.hasOwn(responses, code) ? responses[code] : undefined;
	const [status, explain] = knownResponse ?? notHttp;
	const text = explain(headerBytesMax);
	const head = ["Content-Type: text/plain; charset=utf-8", `Content-Length: ${text.length + 1}`, "Connection: close"];
	socket.end(`HTTP/1.1 ${status}\r\n${head.join("\r\n")}\r\n\r\n${text}\n`, () => socket.destroy());
}
