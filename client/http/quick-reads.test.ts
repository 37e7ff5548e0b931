import { createServer, type RequestListener } from "node:http";
import type { AddressInfo } from "node:net";
import { afterEach, expect, it } from "vitest";
import { type ClientOptions, createClient } from "../index.ts";
import { QuickResponse } from "./quick-response.ts";

const open: { close(): void }[] = [];
afterEach(() => {
	for (const one of open.splice(0)) one.close();
});

/** Starts a server. `connections` counts the connections that it accepts. */
async function serve(listener: RequestListener, options: ClientOptions = {}) {
	const server = createServer(listener);
	const seen = { connections: 0 };
	server.on("connection", () => seen.connections++);
	await new Promise<void>((resolve) => server.listen(0, "127.0.0.1", resolve));
	const address = `127.0.0.1:${(server.address() as AddressInfo).port}`;
	const client = createClient({ address, quickReads: true, ...options });
	open.push(client, { close: () => server.closeAllConnections() }, server);
	return { client, address, server, seen };
}

function read(response: string, cutAt: number, bytesMax = 100) {
	const reader = new QuickResponse(bytesMax);
	const bytes = Buffer.from(response, "latin1");
	const first = reader.push(bytes.subarray(0, cutAt));
	const progress = first === "incomplete" ? reader.push(bytes.subarray(cutAt)) : first;
	return { progress, reader };
}

it.each([
	["a length", "HTTP/1.1 200 OK\r\nX-A: b\r\nContent-Length: 5\r\n\r\nh\xe4llo"],
	["chunks", "HTTP/1.1 200 OK\r\nX-A:b \r\nTransfer-Encoding: chunked\r\n\r\n2\r\nh\xe4\r\n3\r\nllo\r\n0\r\n\r\n"],
])("reads a body with %s, wherever the answer is cut", (_, response) => {
	for (let cutAt = 0; cutAt <= response.length; cutAt++) {
		const { progress, reader } = read(response, cutAt);
		expect([progress, reader.keepsAlive]).toEqual(["complete", true]);
		expect([reader.status, reader.headers["x-a"], reader.body().toString("latin1")]).toEqual([200, "b", "h\xe4llo"]);
	}
});

it.each([
	["another protocol", "220 mail\r\n"],
	["an older version", "HTTP/1.0 200 OK\r\nContent-Length: 0\r\n\r\n"],
	["an interim answer", "HTTP/1.1 100 Continue\r\n\r\n"],
	["a header twice", "HTTP/1.1 200 OK\r\nVary: a\r\nVary: b\r\nContent-Length: 0\r\n\r\n"],
	["a folded header", "HTTP/1.1 200 OK\r\nX-A: b\r\n c\r\nContent-Length: 0\r\n\r\n"],
	["a cookie", "HTTP/1.1 200 OK\r\nSet-Cookie: a=b\r\nContent-Length: 0\r\n\r\n"],
	["no length", "HTTP/1.1 200 OK\r\n\r\nrest"],
	["a length and chunks", "HTTP/1.1 200 OK\r\nContent-Length: 3\r\nTransfer-Encoding: chunked\r\n\r\n0\r\n\r\n"],
	["a compressed body", "HTTP/1.1 200 OK\r\nTransfer-Encoding: gzip, chunked\r\n\r\n0\r\n\r\n"],
	["trailers", "HTTP/1.1 200 OK\r\nTransfer-Encoding: chunked\r\n\r\n0\r\nX-A: b\r\n\r\n"],
	["a chunk that is longer than it says", "HTTP/1.1 200 OK\r\nTransfer-Encoding: chunked\r\n\r\n1\r\nab\r\n0\r\n\r\n"],
])("leaves %s to node:http", (_, response) => {
	for (const cutAt of [0, 12, response.length]) expect(read(response, cutAt).progress).toBe("unusual");
});

it("stops at the size limit, and does not reuse a connection that sends more than one response", () => {
	const response = "HTTP/1.1 200 OK\r\nContent-Length: 5\r\n\r\nhello";
	expect(read(response, 0, 4).progress).toBe("too large");
	expect(read(`${response}HTTP/1.1`, 0).reader.keepsAlive).toBe(false);
});

it("returns the same responses as node:http, on one connection", async () => {
	const { client, address, seen } = await serve(({ url }, response) => {
		response.writeHead(url === "/v1/none" ? 404 : 200, { "X-Consul-Index": "7" });
		for (let count = 0; count < 50; count++) response.write("x".repeat(5_000));
		response.end(url);
	});
	const other = createClient({ address });
	open.push(other);
	for (const path of ["/v1/a?b=%20", "/v1/none"]) {
		const [quick, usual] = [await client.request({ path }), await other.request({ path })];
		expect({ ...quick.headers, date: "" }).toEqual({ ...usual.headers, date: "" });
		expect([quick.status, quick.body.equals(usual.body)]).toEqual([usual.status, true]);
	}
	expect(seen.connections).toBe(2);
});

it("sends a request again if its kept connection was closed, and cancels one on demand", async () => {
	let requests = 0;
	const { client } = await serve((request, response) => {
		requests++;
		if (request.url === "/v1/never") return;
		if (requests === 2) request.socket.destroy();
		else response.end("{}");
	});

	await client.request({ path: "/v1/a" });
	expect((await client.request({ path: "/v1/a" })).status).toBe(200);
	expect(requests).toBe(3);

	const abort = new AbortController();
	const cancelled = client.request({ path: "/v1/never", signal: abort.signal });
	abort.abort();
	await expect(cancelled).rejects.toMatchObject({ code: "REQUEST_ABORTED" });
	await expect(client.request({ path: "/v1/never", timeoutMs: 20 })).rejects.toMatchObject({ code: "REQUEST_TIMEOUT" });
});

it("switches to node:http at the first unusual response", async () => {
	let requests = 0;
	const { client } = await serve((_, response) => {
		requests++;
		response.writeHead(200, [
			["Vary", "a"],
			["Vary", "b"],
		] as never);
		response.end("{}");
	});
	await client.request({ path: "/v1/a" });
	expect((await client.request({ path: "/v1/a" })).headers.vary).toBe("a, b");
	expect(requests).toBe(3);
});

it("sends the caller's token instead of the client's, however its header is written", async () => {
	const { client, seen } = await serve((request, response) => response.end(request.headers["x-consul-token"]), {
		token: "own",
	});
	const read = async (headers: Record<string, string>) =>
		(await client.request({ path: "/v1/a", headers })).body.toString();
	expect([await read({}), await read({ "X-Consul-Token": "other" }), await read({})]).toEqual(["own", "other", "own"]);
	// Only the unusual request went through `node:http`.
	expect(seen.connections).toBe(2);
});

it("closes an idle connection, also after a request that took longer", async () => {
	const { client, server } = await serve((_, response) => void setTimeout(() => response.end("{}"), 20), {
		idleConnectionMs: 1,
	});
	server.keepAliveTimeout = 0;
	const closed = new Promise((resolve) => server.once("connection", (socket) => socket.once("close", resolve)));
	expect((await client.request({ path: "/v1/a" })).status).toBe(200);
	await closed;
});

it.each([true, false])("does not repeat requests that `close` ended (quickReads: %s)", async (quickReads) => {
	const urls: (string | undefined)[] = [];
	let arrived = () => {};

	const waiting = new Promise<void>((resolve) => {
		arrived = resolve;
	});

	const { client, server } = await serve(
		({ url }, response) => {
			urls.push(url);
			if (url === "/v1/never") arrived();
			else response.end("{}");
		},
		{ quickReads },
	);

	await client.request({ path: "/v1/a" });
	const reading = expect(client.request({ path: "/v1/never" })).rejects.toMatchObject({ code: "AGENT_UNREACHABLE" });
	await waiting;
	client.close();
	await reading;
	await new Promise((resolve) => server.close(resolve));

	expect(urls).toEqual(["/v1/a", "/v1/never"]);
});
