import { createServer, type RequestListener } from "node:http";
import type { AddressInfo } from "node:net";
import { afterEach, expect, it } from "vitest";
import { quietMsMin } from "../cut-off.ts";
import { type ClientOptions, createClient } from "../index.ts";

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
	const client = createClient({ address, ...options });
	open.push(client, { close: () => server.closeAllConnections() }, server);
	return { client, address, server, seen };
}

it("does not send a query again with its index if it was lost while it waited", async () => {
	const urls: unknown[] = [];
	const { client } = await serve((request, response) => {
		if (urls.push(request.url) === 2) setTimeout(() => request.socket.destroy(), quietMsMin + 50);
		else response.end("[]");
	});

	await client.catalog.nodes();
	await expect(client.catalog.nodes({ index: 7 })).rejects.toMatchObject({ code: "AGENT_UNREACHABLE" });
	expect(urls).toHaveLength(2);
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

it("sends the caller's token instead of the client's, however its header is written", async () => {
	const { client, seen } = await serve((request, response) => response.end(request.headers["x-consul-token"]), {
		token: "own",
	});
	const read = async (headers: Record<string, string>) =>
		(await client.request({ path: "/v1/a", headers })).body.toString();
	expect([await read({}), await read({ "X-Consul-Token": "other" }), await read({})]).toEqual(["own", "other", "own"]);
	expect(seen.connections).toBe(1);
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

it("does not repeat requests that `close` ended", async () => {
	const urls: (string | undefined)[] = [];
	let arrived = () => {};

	const waiting = new Promise<void>((resolve) => {
		arrived = resolve;
	});

	const { client, server } = await serve(({ url }, response) => {
		urls.push(url);
		if (url === "/v1/never") arrived();
		else response.end("{}");
	});

	await client.request({ path: "/v1/a" });
	const reading = expect(client.request({ path: "/v1/never" })).rejects.toMatchObject({ code: "AGENT_UNREACHABLE" });
	await waiting;
	client.close();
	await reading;
	await new Promise((resolve) => server.close(resolve));

	expect(urls).toEqual(["/v1/a", "/v1/never"]);
});
