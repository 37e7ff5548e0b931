import { once } from "node:events";
import { createServer } from "node:http";
import type { AddressInfo } from "node:net";
import { expect, onTestFinished, test } from "vitest";
import { FakeClock } from "../../lib/env/testing/index.ts";
import { allPages, request } from "./http-api.ts";

test("credentials travel without TLS only to a loopback address", async () => {
	const server = createServer((_, response) => response.end()).listen(0, "127.0.0.1");
	onTestFinished(() => server.close().closeAllConnections());
	await once(server, "listening");
	const deps = { variables: { all: {} }, clock: new FakeClock() } as never;
	const send = (host: string) =>
		request(new URL(`http://${host}:${(server.address() as AddressInfo).port}`), { method: "GET", headers: {} }, deps);

	expect((await send("127.0.0.1")).status).toBe(200);
	// This address would also reach the test's server.
	await expect(send("0.0.0.0")).rejects.toThrow("must begin with https://");
});

test("a list of records is complete, or an error", async () => {
	const pages = (count: number) =>
		allPages(1, async (page) => ({ items: [page], next: page < count ? page + 1 : undefined }));
	expect(await pages(100)).toHaveLength(100);
	await expect(pages(101)).rejects.toThrow("more than 100 pages");
});
