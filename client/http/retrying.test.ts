import { createServer } from "node:http";
import type { AddressInfo } from "node:net";
import { afterEach, expect, test } from "vitest";
import { type Client, type ClientOptions, createClient, isClientError, isHttpStatus } from "../index.ts";

const open: { close(): void }[] = [];
afterEach(() => {
	for (const one of open.splice(0)) one.close();
});

/** Starts a server that returns these statuses in order and then repeats the last one. Returns a client for it. */
async function serve(statuses: readonly number[], retry?: ClientOptions["retry"]) {
	const asked: string[] = [];
	const server = createServer((request, response) => {
		const status = statuses[Math.min(asked.length, statuses.length - 1)] ?? 200;
		asked.push(request.method ?? "");
		// Status 0 means that the connection is dropped.
		if (status === 0) request.socket.destroy();
		else response.writeHead(status, { "X-Consul-Index": "1" }).end(status === 200 ? "[]" : "no leader");
	});
	await new Promise<void>((resolve) => void server.listen(0, "127.0.0.1", resolve));
	const address = `127.0.0.1:${(server.address() as AddressInfo).port}`;
	const client = createClient({ address, ...(retry && { retry }) });
	open.push(client, server);
	return { client, asked };
}

/** Makes the pauses as short as possible. */
const soon = { backoff: { firstMs: 1, maxMs: 1 } };

test("reads are repeated after 5xx, 429 and lost connections, until one succeeds", async () => {
	const { client, asked } = await serve([500, 0, 429, 200], soon);
	expect((await client.catalog.nodes()).value).toEqual([]);
	expect(asked).toHaveLength(4);
});

test("does not retry a read for which 404 is an expected response", async () => {
	const { client, asked } = await serve([503, 404], soon);
	expect((await client.kv.get("a")).value).toBeUndefined();
	expect(asked).toHaveLength(2);
});

test("a call fails with the last error, and the untyped request returns the last response", async () => {
	const { client, asked } = await serve([500], { ...soon, attemptsMax: 3 });
	const error = await client.catalog.nodes().catch((thrown: unknown) => thrown);
	expect(isHttpStatus(error, 500)).toBe(true);
	expect(asked).toHaveLength(3);
	expect(await client.request({ path: "/v1/x" })).toMatchObject({ status: 500 });
	expect(asked).toHaveLength(6);
});

test("does not repeat a request if a retry cannot help", async () => {
	const { client, asked } = await serve([403], soon);
	await expect(client.catalog.nodes()).rejects.toMatchObject({ status: 403 });
	expect(asked).toHaveLength(1);
});

test.each<[string, (client: Client) => Promise<unknown>]>([
	["txn.get", (client) => client.txn.get(["a"])],
	["kv.check", (client) => client.kv.check("{}", "json")],
	["acl.authorize", (client) => client.acl.authorize([])],
	["acl.previewTemplatedPolicy", (client) => client.acl.previewTemplatedPolicy("builtin/dns", {})],
])("retries %s, which reads but is not a GET", async (_, read) => {
	const { client, asked } = await serve([500], { ...soon, attemptsMax: 3 });
	await expect(read(client)).rejects.toMatchObject({ status: 500 });
	expect(asked).toHaveLength(3);
});

test("does not retry a transaction that writes, or a GET that is not a read", async () => {
	const { client, asked } = await serve([500], soon);
	await expect(client.txn.kv([{ verb: "delete", key: "a" }])).rejects.toMatchObject({ status: 500 });
	await expect(client.call({ path: "/v1/x", isRead: false })).rejects.toMatchObject({ status: 500 });
	expect(asked).toEqual(["PUT", "GET"]);
});

test("writes are never repeated", async () => {
	const { client, asked } = await serve([500], soon);
	await expect(client.kv.put("a", "v")).rejects.toMatchObject({ status: 500 });
	await expect(client.kv.delete("a")).rejects.toMatchObject({ status: 500 });
	expect(asked).toEqual(["PUT", "DELETE"]);
});

test("repeats nothing by default", async () => {
	const { client, asked } = await serve([500, 200]);
	await expect(client.catalog.nodes()).rejects.toMatchObject({ status: 500 });
	expect(asked).toHaveLength(1);
});

test("a signal ends the pause before the next try", async () => {
	const ending = new AbortController();
	const { client, asked } = await serve([500], { backoff: { firstMs: 1_000_000, maxMs: 1_000_000 }, attemptsMax: 2 });
	const response = client.catalog.nodes({ signal: ending.signal }).catch((thrown: unknown) => thrown);
	await expect.poll(() => asked.length).toBe(1);
	ending.abort();
	expect(isClientError(await response, "HTTP_STATUS", "REQUEST_ABORTED")).toBe(true);
});

test("each error has its own code", async () => {
	const { client } = await serve([200]);
	const empty = await client.kv.get("").catch((thrown: unknown) => thrown);
	expect(isClientError(empty)).toBe(true);
	expect(isClientError(empty, "KV_KEY_EMPTY")).toBe(true);
	expect(isClientError(empty, "AGENT_UNREACHABLE", "REQUEST_TIMEOUT")).toBe(false);
	expect(isClientError(new Error("other"))).toBe(false);
});
