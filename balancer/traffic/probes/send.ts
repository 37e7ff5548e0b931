import { once } from "node:events";
import { readFile } from "node:fs/promises";
import { request as httpRequest } from "node:http";
import { connect, isIP, type Socket } from "node:net";
import { connect as connectTls } from "node:tls";
import { errorCode } from "../../../lib/errors.ts";
import { markAsNewConnection } from "../../../lib/net/new-connection.ts";
import type { ProbeRequest } from "./request.ts";

/** The limit for the response headers, which is the same as HAProxy's buffer size. */
const headerBytesMax = 98_304;

/** The start of a response. Its body is never read. */
export interface ProbeResponse {
	/** Undefined if an HTTP/2 server has reset only this stream, which some gRPC servers do for a GET. */
	readonly status: number | undefined;
	readonly isGrpc: boolean;
	/** The `Location` header. */
	readonly location?: string | undefined;
}

/** Rejects if the connection fails, and when the signal is aborted. */
export type SendProbe = (request: ProbeRequest, signal: AbortSignal) => Promise<ProbeResponse>;

/** The paths of the mTLS link's certificates. */
interface LinkPems {
	/** This balancer's certificate and private key. */
	readonly own: string;
	/** The certificates that it trusts. */
	readonly peers: string;
}

/** Sends a probe on a new connection, and closes the connection once the response headers have arrived. */
export async function sendProbe(request: ProbeRequest, signal: AbortSignal, link: LinkPems): Promise<ProbeResponse> {
	const { address: host, port, protocol } = request;
	const tls = request.linkName === undefined ? openTls(request) : await openLink(request, link, signal);
	const socket = tls ?? connect({ host, port });

	const failure = new Promise<never>((_, reject) => {
		socket.on("error", reject);
		signal.addEventListener("abort", () => reject(signal.reason));
	});
	const exchange = async () => {
		await once(socket, tls ? "secureConnect" : "connect");
		return protocol === "h2c" || tls?.alpnProtocol === "h2" ? getHttp2(socket, request) : getHttp1(socket, request);
	};

	try {
		return await Promise.race([failure, exchange()]);
	} finally {
		socket.destroy();
	}
}

async function openLink({ address: host, port, linkName = "" }: ProbeRequest, pems: LinkPems, signal: AbortSignal) {
	const [own, peers] = await Promise.all([readFile(pems.own), readFile(pems.peers)]);
	signal.throwIfAborted();

	return connectTls({ host, port, servername: linkName, cert: own, key: own, ca: peers });
}

/**
 * Opens a TLS connection without verifying the certificate, like HAProxy. It also offers HTTP/2, because a gRPC server
 * may accept nothing else.
 */
function openTls({ address: host, port, protocol, headers }: ProbeRequest) {
	if (protocol !== "https") return undefined;

	const name = headers["host"]?.replace(/:.*/, "") ?? "";
	const serverName = name === "" || isIP(name) !== 0 ? {} : { servername: name };

	return connectTls({
		host,
		port,
		...serverName,
		ca: [],
		rejectUnauthorized: false,
		ALPNProtocols: ["http/1.1", "h2"],
	});
}

function getHttp1(socket: Socket, { path, headers }: ProbeRequest): Promise<ProbeResponse> {
	// Some small servers only recognize header names with their usual capitalization.
	const capitalized = Object.entries(headers).map(([name, value]) => [
		name.replaceAll(/\b[a-z]/g, (letter) => letter.toUpperCase()),
		value,
	]);
	// HAProxy accepts more than Node's strict parser, such as lines that end without a carriage return.
	const parser = { insecureHTTPParser: true, maxHeaderSize: headerBytesMax };

	markAsNewConnection(socket);
	return new Promise((resolve, reject) => {
		httpRequest({ createConnection: () => socket, path, headers: Object.fromEntries(capitalized), ...parser })
			.on("response", ({ statusCode, headers: received }) =>
				resolve({ status: statusCode, isGrpc: "grpc-status" in received, location: received.location }),
			)
			.on("error", reject)
			.on("close", () => reject(new Error("the connection was closed without a response")))
			.end();
	});
}

async function getHttp2(socket: Socket, { protocol, path, headers }: ProbeRequest): Promise<ProbeResponse> {
	const http2 = await import("node:http2");
	const { host = "localhost", ...otherHeaders } = headers;
	const scheme = protocol === "https" ? "https" : "http";
	const session = http2.connect(`${scheme}://localhost`, { createConnection: () => socket });

	const response = new Promise<ProbeResponse>((resolve, reject) => {
		session.on("error", reject);
		session
			.request({ ":path": path, ":authority": host, ...otherHeaders })
			.on("response", (received) => {
				const isGrpc = "grpc-status" in received || /^application\/grpc/.test(received["content-type"] ?? "");
				resolve({ status: received[":status"], isGrpc, location: received.location });
			})
			.on("error", (error) => {
				const isStreamReset = errorCode(error) === "ERR_HTTP2_STREAM_ERROR" && !session.destroyed;
				if (isStreamReset) resolve({ status: undefined, isGrpc: false });
				else reject(error);
			})
			.on("close", () => reject(new Error("the connection was closed without a response")));
	});
	return response.finally(() => session.destroy());
}
