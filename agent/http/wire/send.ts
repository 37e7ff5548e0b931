import type { Clock } from "../../../lib/env/index.ts";
import { empty, type Reply } from "../handler/reply.ts";
import {
	type EncodedBody,
	type EncodedResponses,
	encodedText,
	encodePieces,
	encodeValue,
	maybeCompress,
} from "./encode-body.ts";
import type { EncodedResponse, Exchange } from "./exchange.ts";
import { hasRoomFor } from "./paced-write.ts";

/** How to encode the response for this client. */
interface SendOptions {
	readonly pretty: boolean;
	/** Whether the client accepts gzip. */
	readonly gzip: boolean;
	readonly encoded: EncodedResponses;
	readonly clock: Clock;
	/** The headers that this server adds to every response, as a flat list of names and values. */
	readonly headers: readonly string[];
}

/**
 * Encodes a reply and sends it. Returns a promise only if that cannot be done synchronously. Header names keep the
 * capitalization from Consul's documentation, because scripts search for them case-sensitively.
 */
export function send(exchange: Exchange, reply: Reply, options: SendOptions): Promise<void> | void {
	const { body } = reply;
	if (body.kind === "stream") {
		const headers = [...mergeHeaders(reply, options.headers), "Content-Type", body.contentType];
		return exchange.stream(reply.status, headers, body.pieces);
	}

	const encoding = encodeBody(reply, options);
	if (encoding instanceof Promise) return encoding.then((encoded) => write(exchange, reply, encoded, options.headers));
	write(exchange, reply, encoding, options.headers);
}

/** Sends a reply that does not come from a route, such as a redirect or the 404 for an unknown path. */
export function sendWithoutCommonHeaders(exchange: Exchange, reply: Reply): void {
	const { body } = reply;
	if (body.kind === "text") write(exchange, reply, encodedText(body.text, textType), []);
	else write(exchange, reply, body.kind === "bytes" ? encodedBytes(body) : undefined, []);
}

/** Sends a response that was encoded for another request. The memory limit applies as it does to a new response. */
export function resend(exchange: Exchange, { status, headers, body }: EncodedResponse): void {
	if (body === undefined || hasRoomFor(body)) exchange.respond(status, headers, body);
	else sendTooMuchData(exchange, []);
}

const tooMuchDataText = "this agent is sending too much data to other clients; try again later";
const textType = "text/plain; charset=utf-8";

/**
 * Adds the headers that describe the body, and sends the response. Sends 503 instead if other large responses already
 * use up the memory limit.
 */
function write(
	exchange: Exchange,
	reply: Reply,
	body: EncodedBody | undefined,
	commonHeaders: readonly string[],
): void {
	if (body !== undefined && !hasRoomFor(body)) {
		sendTooMuchData(exchange, commonHeaders);
		return;
	}

	const headers = mergeHeaders(reply, commonHeaders);
	if (body === undefined) headers.push("Content-Length", "0");
	else {
		headers.push("Content-Type", body.contentType);
		if (body.isCompressed && findHeader(headers, "Content-Encoding") < 0) headers.push("Content-Encoding", "gzip");
		headers.push("Content-Length", String(body.byteLength));
	}

	exchange.respond(reply.status, headers, body);
}

function sendTooMuchData(exchange: Exchange, commonHeaders: readonly string[]): void {
	write(exchange, empty(503, { "Retry-After": "1" }), encodedText(tooMuchDataText, textType), commonHeaders);
}

/** Returns all headers of a response. The reply's headers replace common headers with the same name. */
function mergeHeaders(reply: Reply, commonHeaders: readonly string[]): string[] {
	const headers = [...commonHeaders];
	for (const name in reply.headers) {
		const value = reply.headers[name];
		if (value === undefined) continue;

		const position = findHeader(headers, name);
		if (position < 0) headers.push(name, value);
		else headers[position + 1] = value;
	}
	return headers;
}

/** Returns the position of a header's name in a flat list of names and values, or -1. Values never match. */
function findHeader(headers: readonly string[], name: string): number {
	for (let at = 0; at < headers.length; at += 2) if (headers[at] === name) return at;
	return -1;
}

function encodeBody(reply: Reply, options: SendOptions): EncodedBody | undefined | Promise<EncodedBody> {
	const { body } = reply;
	switch (body.kind) {
		case "empty":
		case "stream":
			return undefined;
		case "text":
			return maybeCompress(encodedText(body.text, textType), options.gzip);
		case "bytes":
			return maybeCompress(encodedBytes(body), options.gzip && body.isCompressed !== true);
		case "json":
			return maybeCompress(encodeValue(body.value, options.pretty), options.gzip);
		case "json-pieces":
			return encodePieces(body.pieces, options, options.encoded, options.clock);
	}
}

function encodedBytes(body: Reply["body"] & { readonly kind: "bytes" }): EncodedBody {
	const { bytes, contentType, isCompressed } = body;
	const encoded = { content: bytes, byteLength: bytes.byteLength, contentType };
	return { ...encoded, isCompressed: isCompressed === true, isAscii: false };
}

/** Returns whether an `Accept-Encoding` header allows this encoding (RFC 9110 section 12.5.3; `q=0` excludes it). */
export function acceptsEncoding(encoding: "gzip" | "br", header: string | undefined): boolean {
	if (header === undefined) return false;
	return header.split(",").some((part) => {
		const [coding, ...parameters] = part.split(";").map((piece) => piece.trim().toLowerCase());
		if (coding !== encoding && coding !== "*") return false;
		return !parameters.some((parameter) => /^q=0(?:\.0*)?$/.test(parameter));
	});
}
