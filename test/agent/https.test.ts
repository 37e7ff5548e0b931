import { once } from "node:events";
import { connect as connectPlain } from "node:net";
import { type ConnectionOptions, connect, type TLSSocket } from "node:tls";
import { afterEach, describe, expect, it } from "vitest";
import type { HttpConfig, HttpTls } from "../../agent/http/index.ts";
import { agent, closeAgents } from "../../agent/http/testing/test-agent.ts";
import { type TestPair, testCa } from "../../lib/x509/testing/test-ca.ts";
import { eventually } from "../support/programs.ts";

afterEach(closeAgents);

const ours = testCa("ours");
const others = testCa("others");
const server = ours.issue(["localhost"]);

const tls = (own: TestPair, verifyIncoming = false): HttpTls => ({
	files: { ca: [ours.cert], cert: own.cert, key: own.key, minVersion: "TLSv1.2" },
	verifyIncoming,
	handshakeTimeoutMs: 5_000,
});

const secureAddress: HttpConfig["listen"][number] = { host: "127.0.0.1", port: 0, secure: true };

async function connected(port: number, options: ConnectionOptions = {}): Promise<TLSSocket> {
	const socket = connect({ host: "127.0.0.1", port, servername: "localhost", ca: [ours.cert], ...options });
	await once(socket, "secureConnect");
	return socket;
}

const get = (path: string, more = "") => `GET ${path} HTTP/1.1\r\nHost: x\r\n${more}\r\n`;

/** Sends a request and reads until `until` arrives. Rejects if the connection closes first. */
function sendAndRead(socket: TLSSocket, request: string, until: string): Promise<string> {
	return new Promise((resolve, reject) => {
		let text = "";
		const onData = (chunk: Buffer) => {
			text += chunk.toString("latin1");
			if (!text.includes(until)) return;
			socket.off("data", onData);
			resolve(text);
		};
		socket.on("data", onData);
		socket.once("error", reject);
		socket.once("close", () => reject(new Error(`closed after: ${text}`)));
		socket.write(request);
	});
}

const leader = '"127.0.0.1:8300"';

describe("HTTPS", () => {
	const secureAgent = (own: HttpTls, more: Partial<HttpConfig> = {}) =>
		agent({ listen: [secureAddress], ...more }, { tls: own });

	it("handles several requests on one connection", async () => {
		const { port } = await secureAgent(tls(server));
		const socket = await connected(port);
		expect(socket.alpnProtocol).toBe(false);
		const put = "PUT /v1/kv/a HTTP/1.1\r\nHost: x\r\nContent-Length: 3\r\n\r\nabc";
		expect(await sendAndRead(socket, put, "true")).toContain("200 OK");
		// Send two pipelined requests, and then two more.
		expect(await sendAndRead(socket, get("/v1/kv/a?raw") + get("/v1/kv/a?raw"), "abc")).toContain("200 OK");
		expect(await sendAndRead(socket, get("/v1/kv/a?raw", "Keep-Alive: timeout=5\r\n"), "abc")).toContain("200 OK");
		expect(await sendAndRead(socket, get("/v1/status/leader"), leader)).toContain("200 OK");
		socket.destroy();
	});

	it("speaks HTTP/1.1 to who offers HTTP/2, too", async () => {
		const { port } = await secureAgent(tls(server));
		const socket = await connected(port, { ALPNProtocols: ["h2", "http/1.1"] });
		expect(socket.alpnProtocol).toBe("http/1.1");
		socket.destroy();
	});

	it("accepts only clients with a certificate from the CA when incoming connections are verified", async () => {
		const { port } = await secureAgent(tls(server, true));
		const refused = async (options: ConnectionOptions) => {
			const socket = await connected(port, options);
			return sendAndRead(socket, get("/v1/status/leader"), leader).then(
				() => "answered",
				() => "refused",
			);
		};
		expect(await refused({})).toBe("refused");
		const foreign = others.issue(["client"]);
		expect(await refused({ cert: foreign.cert, key: foreign.key })).toBe("refused");
		const own = ours.issue(["client"]);
		expect(await refused({ cert: own.cert, key: own.key })).toBe("answered");
	});

	it("takes a new certificate and new rules for new connections; those there go on", async () => {
		const { port, server: running } = await secureAgent(tls(server));
		const before = await connected(port);
		const next = ours.issue(["localhost"]);
		running.replaceTls(tls(next, true));
		expect(await sendAndRead(before, get("/v1/status/leader"), leader)).toContain("200 OK");

		const client = ours.issue(["client"]);
		const after = await connected(port, { cert: client.cert, key: client.key });
		expect(after.getPeerCertificate().serialNumber).not.toBe(before.getPeerCertificate().serialNumber);
		expect(await sendAndRead(after, get("/v1/status/leader"), leader)).toContain("200 OK");

		const without = await connected(port);
		await expect(sendAndRead(without, get("/v1/status/leader"), leader)).rejects.toThrow();
		running.replaceTls(tls(next));

		const again = await connected(port);
		expect(await sendAndRead(again, get("/v1/status/leader"), leader)).toContain("200 OK");
		for (const socket of [before, after, again]) socket.destroy();
	});

	it("handles large writes and unusual requests", async () => {
		const { port, store } = await secureAgent(tls(server));
		const socket = await connected(port);
		const value = "x".repeat(400_000);
		const put = `PUT /v1/kv/large HTTP/1.1\r\nHost: x\r\nContent-Length: ${value.length}\r\nExpect: 100-continue\r\n\r\n`;
		expect(await sendAndRead(socket, put, "\r\n\r\n")).toMatch(/^HTTP\/1.1 100 /);
		expect(await sendAndRead(socket, value, "true")).toContain("200 OK");
		expect(store.kvGet("large").value?.value).toHaveLength(value.length);
		const read = get("/v1/kv/large?raw", "Range: bytes=0-\r\n");
		expect((await sendAndRead(socket, read, value)).endsWith(value)).toBe(true);
		socket.destroy();
	});

	it("counts for the limit of a client's connections", async () => {
		const { port } = await secureAgent(tls(server), { connectionsPerClientMax: 1 });
		const first = await connected(port);
		expect(await sendAndRead(first, get("/v1/status/leader"), leader)).toContain("200 OK");
		await expect(connected(port)).rejects.toThrow();
		first.destroy();
		await eventually("room for another connection", () =>
			connected(port).then(
				(socket) => socket.destroy() !== undefined,
				() => false,
			),
		);
	});

	it("cuts who speaks in the clear, and goes on", async () => {
		const { port } = await secureAgent(tls(server));
		const plain = connectPlain(port, "127.0.0.1");
		plain.write(get("/v1/status/leader"));
		plain.on("error", () => undefined);
		plain.resume();
		await once(plain, "close");
		const socket = await connected(port);
		expect(await sendAndRead(socket, get("/v1/status/leader"), leader)).toContain("200 OK");
		socket.destroy();
	});
});
