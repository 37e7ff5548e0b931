/** Clients that send an exchange to a proxy, and record what they receive. */
import { once } from "node:events";
import { Agent, request as httpRequest, type OutgoingHttpHeaders } from "node:http";
import { connect as connectHttp2, constants } from "node:http2";
import { connect, type Socket } from "node:net";
import type { Readable, Writable } from "node:stream";
import { connect as connectTls } from "node:tls";
import { gunzipSync } from "node:zlib";
import type { Exchange } from "./exchanges.ts";
import type { Recording } from "./recorder.ts";

export interface Target {
	readonly host: string;
	readonly httpPort: number;
	readonly httpsPort: number;
	/** The host of the route. */
	readonly name: string;
	readonly localAddress: string;
	readonly ca: string;
}

export interface Client {
	/** Resolves when the exchange is over for the client. */
	send(recording: Recording): Promise<unknown>;
	close(): void;
}

export const clients = { "HTTP/1.1": http1Client, "HTTP/2": http2Client };

function http1Client({ host, httpPort: port, name, localAddress }: Target): Client {
	const agent = new Agent({ keepAlive: true });

	const send = (recording: Recording) =>
		new Promise((resolve) => {
			const { exchange, facts } = recording;
			const { method, path, trailers } = exchange;
			const request = httpRequest({
				host,
				port,
				localAddress,
				agent,
				method,
				path,
				headers: { Host: name, ...headersOf(exchange) },
			});

			request.on("error", resolve);
			request.on("information", ({ statusCode }) => Object.assign(facts, { [`interim ${statusCode}`]: "received" }));
			request.on("response", (response) => {
				facts["status"] = String(response.statusCode);
				recording.addFields("response header", response.rawHeaders);
				response.on("end", () => recording.addFields("response trailer", response.rawTrailers));
				resolve(receiveBody(recording, response));
			});
			request.on("upgrade", (response, socket) => {
				facts["status"] = String(response.statusCode);
				recording.addFields("response header", response.rawHeaders);
				resolve(useTunnel(recording, socket));
			});

			if (trailers !== undefined) request.addTrailers(trailers);
			sendBody(recording, request, () => request.destroy());
		});
	return { send, close: () => agent.destroy() };
}

function http2Client({ host, httpsPort: port, name, localAddress, ca }: Target): Client {
	const createConnection = () =>
		connectTls({
			socket: connect({ host, port, localAddress, noDelay: true }),
			servername: name,
			ca,
			ALPNProtocols: ["h2"],
		});
	const session = connectHttp2(`https://${name}`, { createConnection });

	const send = (recording: Recording) => {
		const { exchange, facts } = recording;
		const { method = "GET", path = "/", body, trailers } = exchange;
		const cancel = new AbortController();
		const stream = session.request(
			{ ":method": method, ":path": path, ":authority": name, ...headersOf(exchange) },
			{ endStream: body === undefined, waitForTrailers: trailers !== undefined, signal: cancel.signal },
		);

		const raw = (fields: object) => Object.entries(fields).flatMap(([key, value]) => [key, String(value)]);
		stream.on("wantTrailers", () => stream.sendTrailers({ ...trailers }));
		stream.on("headers", (headers) => Object.assign(facts, { [`interim ${headers[":status"]}`]: "received" }));
		stream.on("trailers", (fields) => recording.addFields("response trailer", raw(fields)));
		stream.on("response", ({ ":status": status, ...headers }) => {
			facts["status"] = String(status);
			recording.addFields("response header", raw(headers));
		});
		stream.on("close", () => {
			if (stream.rstCode === constants.NGHTTP2_CANCEL) facts["end"] = "aborted";
		});

		sendBody(recording, stream, () => cancel.abort());
		return receiveBody(recording, stream);
	};
	return { send, close: () => session.destroy() };
}

function headersOf({ headers, body, isStreamed }: Exchange): OutgoingHttpHeaders {
	const length = body === undefined || isStreamed ? {} : { "Content-Length": body.length };
	return { "User-Agent": "test", ...length, ...headers };
}

function sendBody(recording: Recording, request: Writable, leave: () => void): void {
	const { abort, body, headers } = recording.exchange;
	if (abort?.startsWith("client"))
		recording.once(abort === "client during response" ? "response arrived" : "request arrived", leave);

	const write = () => {
		if (body) request.write(body);
		if (abort !== "client during request") request.end();
	};
	if (headers?.["Expect"] === undefined) write();
	else request.once("continue", write);
}

async function receiveBody(recording: Recording, response: Readable): Promise<void> {
	const { facts } = recording;
	const chunks: Buffer[] = [];
	response.on("data", (chunk: Buffer) => {
		chunks.push(chunk);
		recording.emit("response arrived");
	});
	response.on("error", () => Object.assign(facts, { end: "aborted" }));
	await new Promise((resolve) => response.on("close", resolve));

	const body = Buffer.concat(chunks);
	const isCompressed = facts["response header content-encoding"] === "gzip" && facts["end"] === undefined;
	recording.addBody("response", isCompressed ? gunzipSync(body) : body);
}

/** Sends one message, and waits until the side that does not close has seen the end. */
async function useTunnel(recording: Recording, socket: Socket): Promise<void> {
	const closed = Promise.all([receiveBody(recording, socket), once(recording, "application closed")]);
	if (recording.exchange.abort === undefined) recording.once("response arrived", () => socket.destroy());

	socket.write("message");
	await closed;
}
