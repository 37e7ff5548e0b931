/** An application that responds as an exchange specifies, and records what it receives. */
import { hash } from "node:crypto";
import { EventEmitter } from "node:events";
import { createServer, type IncomingMessage, type ServerResponse } from "node:http";
import { createServer as createH2cServer, createSecureServer } from "node:http2";
import { createServer as createTlsServer } from "node:https";
import type { Server, Socket } from "node:net";
import { TLSSocket } from "node:tls";
import type { Exchange } from "./exchanges.ts";

export type Facts = Record<string, string | undefined>;

/** One exchange through one proxy. The client and the application record facts, and wait for each other's events. */
export class Recording extends EventEmitter<Record<"request arrived" | "response arrived" | "application closed", []>> {
	readonly facts: Facts = {};
	readonly exchange: Exchange;

	constructor(exchange: Exchange) {
		super();
		this.exchange = exchange;
	}

	/** Records a list of alternating names and values. Repeated fields are kept separate. */
	addFields(kind: `${"request" | "response"} ${"header" | "trailer"}`, raw: readonly string[]): void {
		for (let at = 0; at < raw.length; at += 2) {
			const [name = "", value = ""] = raw.slice(at);
			const key = `${kind} ${name.toLowerCase()}`;
			this.facts[key] = key in this.facts ? `${this.facts[key]}\n${value}` : value;
			this.facts[`spelling of ${key}`] = name;
		}
	}

	addBody(kind: "request" | "response", body: Buffer): void {
		this.facts[`${kind} body`] = body.length < 40 ? body.toString() : hash("sha1", body);
	}
}

/** Returns a server for each protocol. `current` returns the recording that the next request belongs to. */
export function createRecorders(pair: { cert: string; key: string }, current: () => Recording) {
	const servers = {
		http: createServer({ keepAliveTimeout: 0 }),
		h2c: createH2cServer(),
		"https-1": createTlsServer({ ...pair, keepAliveTimeout: 0 }),
		"https-both": Object.assign(createSecureServer({ ...pair, allowHTTP1: true }), { keepAliveTimeout: 0 }),
		"https-2": createSecureServer(pair),
	};
	for (const server of Object.values<Server>(servers)) {
		server.on("request", (request, response) => receive(current(), request, response));
		server.on("upgrade", (request, socket) => upgrade(current(), request, socket));
	}
	return servers;
}

function recordHead(recording: Recording, { method, url, httpVersion, rawHeaders, socket }: IncomingMessage): void {
	const serverName = socket instanceof TLSSocket ? String(socket.servername) : undefined;
	Object.assign(recording.facts, { method, url, version: httpVersion, "server name": serverName });
	recording.addFields("request header", rawHeaders);
}

function receive(recording: Recording, request: IncomingMessage, response: ServerResponse): void {
	recordHead(recording, request);
	response.on("close", () => recording.emit("application closed"));

	const chunks: Buffer[] = [];
	request.on("data", (chunk: Buffer) => chunks.push(chunk));
	if (recording.exchange.abort === "client during request") {
		request.once("data", () => recording.emit("request arrived"));
		return;
	}

	request.on("end", () => {
		recording.addBody("request", Buffer.concat(chunks));
		recording.addFields("request trailer", request.rawTrailers);
		recording.emit("request arrived");
		respond(recording, response);
	});
}

function respond(recording: Recording, response: ServerResponse): void {
	const { abort, response: { status = 200, headers, body, isStreamed, trailers, hasEarlyHints } = {} } =
		recording.exchange;
	const fail = () => response.destroy(new Error("the application fails"));
	if (abort === "application before response") fail();
	if (abort?.endsWith("before response")) return;

	if (hasEarlyHints) response.writeEarlyHints({ link: "</a.css>; rel=preload" });
	const length = isStreamed || status === 204 || status === 304 ? {} : { "Content-Length": body?.length ?? 0 };
	response.writeHead(status, { Date: "Thu, 01 Jan 2026 00:00:00 GMT", ...length, ...headers });
	if (body !== undefined && recording.exchange.method !== "HEAD") response.write(body);
	if (trailers !== undefined) response.addTrailers(trailers);

	if (abort === "application during response") recording.once("response arrived", fail);
	if (abort === undefined) response.end();
}

/** Echoes what it receives after the upgrade. */
function upgrade(recording: Recording, request: IncomingMessage, socket: Socket): void {
	recordHead(recording, request);
	socket.on("error", () => socket.destroy()).on("close", () => recording.emit("application closed"));

	const { upgrade: protocol, "sec-websocket-key": key } = request.headers;
	const accept = hash("sha1", `${key}258EAFA5-E914-47DA-95CA-C5AB0DC85B11`, "base64");
	socket.write(
		`HTTP/1.1 101 Switching Protocols\r\nConnection: Upgrade\r\nUpgrade: ${protocol}\r\nSec-WebSocket-Accept: ${accept}\r\n\r\n`,
	);
	socket.pipe(socket);

	if (recording.exchange.abort !== undefined) recording.once("response arrived", () => socket.destroy());
}
