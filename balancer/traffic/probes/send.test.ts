import { once } from "node:events";
import { constants, createServer as createHttp2Server, createSecureServer, type Http2Server } from "node:http2";
import { createServer as createHttpsServer } from "node:https";
import { type AddressInfo, createServer, type Server, type Socket } from "node:net";
import { expect, it, onTestFinished } from "vitest";
import { FakeClock } from "../../../lib/env/testing/index.ts";
import { createCa, createKeyPair, signCertificate } from "../../../lib/x509/index.ts";
import { Prober } from "./prober.ts";
import type { ProbeRequest } from "./request.ts";
import { sendProbe } from "./send.ts";

const validity = { days: 1, nowMs: Date.now() };
const { publicKey, privateKey: key } = createKeyPair();
const ca = createCa({ commonName: "Test authority" }, validity);
const cert = signCertificate(ca, { publicKey, subject: { commonName: "other", dnsNames: [] }, ...validity });

/** Returns the state and the text of a probe. */
async function probe(server: Server, protocol: ProbeRequest["protocol"]): Promise<string> {
	await once(server.listen(0, "127.0.0.1"), "listening");
	onTestFinished(() => void server.close());

	const { address, port } = server.address() as AddressInfo;
	const request = {
		address,
		port,
		protocol,
		path: "/",
		origin: "http://shop.test",
		displayPath: "/",
		headers: { host: "a.test" },
		timeoutMs: 10_000,
	};
	const prober = new Prober(new FakeClock(), (given, signal) => sendProbe(given, signal, { own: "", peers: "" }));

	const result = await prober.probe({ key: "", request: () => request, redirect: () => undefined }, "suspicion");
	return `${result?.State}: ${result?.Text}`;
}

const raw = (reply: (socket: Socket) => void) =>
	createServer((socket) => socket.on("error", () => socket.destroy()).once("data", () => reply(socket)));

const withStreams = (server: Http2Server, headers: object | undefined) =>
	server.on("stream", (stream) => {
		stream.on("error", () => stream.destroy());
		if (headers === undefined) stream.close(constants.NGHTTP2_PROTOCOL_ERROR);
		else stream.respond({ ...headers }, { endStream: true });
	});

it.each<[string, (socket: Socket) => void]>([
	["works: GET / returns 200", (socket) => socket.write("HTTP/1.1 103 Early\r\n\r\nHTTP/1.1 200 OK\r\n\r\nendless")],
	["works: GET / returns 302", (socket) => socket.end("HTTP/1.0 302 Found\nLocation: /login\n\n")],
	["responds: GET / returns 404", (socket) => socket.end("HTTP/1.1 404 No\r\n\r\n")],
	["responds: GET / returns 501", (socket) => socket.end("HTTP/1.1 501 No\r\n\r\n")],
	["fails: GET / returns 503", (socket) => socket.end("HTTP/1.1 503 No\r\n\r\n")],
	["fails: GET / fails: the connection was closed without a response", (socket) => socket.resetAndDestroy()],
	["fails: GET / fails: the response is not valid HTTP; check ROUTE_PROTOCOL", (socket) => socket.end("+OK\r\n\r\n")],
])("HTTP/1.1 %s", async (expected, reply) => {
	expect(await probe(raw(reply), "http")).toBe(expected);
});

it.each([
	["fails: GET / returns 500", { ":status": 500 }],
	["responds: GET / returns a gRPC status", { ":status": 200, "grpc-status": 14 }],
	["responds: GET / is refused with a stream reset", undefined],
])("HTTP/2 %s", async (expected, headers) => {
	expect(await probe(withStreams(createHttp2Server(), headers), "h2c")).toBe(expected);
	expect(await probe(withStreams(createSecureServer({ cert, key }), headers), "https")).toBe(expected);
});

it("accepts any certificate, and fails with the wrong protocol", async () => {
	const secure = createHttpsServer({ cert, key }, (_, response) => response.end());
	expect(await probe(secure, "https")).toBe("works: GET / returns 200");

	const plain = () => raw((socket) => socket.end("HTTP/1.1 400 No\r\n\r\n"));
	expect(await probe(plain(), "https")).toMatch(/^fails: .*ROUTE_PROTOCOL/);
	expect(await probe(plain(), "h2c")).toMatch(/^fails: /);
	expect(
		await probe(
			raw((socket) => socket.resetAndDestroy()),
			"h2c",
		),
	).toMatch(/^fails: /);
});
