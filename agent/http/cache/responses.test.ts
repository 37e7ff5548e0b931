import { afterEach, describe, expect, it, vi } from "vitest";
import { type Logger, silentLogger } from "../../../lib/log/index.ts";
import { countedAgent } from "../testing/counted-agent.ts";
import { RawClient, request } from "../testing/raw-client.ts";
import { agent, closeAgents, put as putUrl } from "../testing/test-agent.ts";

afterEach(closeAgents);

let requestCount = 0;
/** Returns a header that no other request has, so that the response is computed again. */
const uniqueHeader = () => `X-Number: ${requestCount++}\r\n`;

describe("cached responses", () => {
	it("are made at the second request, and after each change of what they depend on", async () => {
		const { port, client, read, put } = await countedAgent();
		await put("/v1/kv/a", "1");
		const reads = ["/v1/kv/a", "/v1/kv/?recurse", "/v1/kv/none", "/v1/health/service/web", "/v1/catalog/nodes"];
		for (const path of reads) expect([path, await read(path)]).toEqual([path, 1]);

		const register = (address: string) =>
			put("/v1/catalog/register", JSON.stringify({ Node: "n", Address: address, Service: { Service: "web" } }));
		const changes = [
			() => put("/v1/kv/a", "2"),
			() => register("10.0.0.1"),
			() => put("/v1/kv/b", "1"),
			() => register("10.0.0.2"),
			() => client.send(request("DELETE /v1/kv/a")).readResponse(),
		];
		const general = new RawClient(port);

		for (const change of changes) {
			expect(await change()).toMatch(/^HTTP\/1.1 200 /);
			for (const path of reads) {
				const expected = await general.send(request(`GET ${path}`, uniqueHeader())).readResponse();
				for (let time = 0; time < 3; time++)
					expect(await client.send(request(`GET ${path}`)).readResponse()).toBe(expected);
			}
		}

		// Changing another key does not invalidate the response.
		await put("/v1/kv/c", "1");
		await read("/v1/kv/c");
		await put("/v1/kv/b", "2");
		expect(await read("/v1/kv/c")).toBe(0);
	});

	it("equal new ones to the byte, also after changes", async () => {
		const { port, base } = await agent();
		const register = (number: number, status: string) =>
			putUrl(`${base}/v1/catalog/register`, {
				Node: `node-${number}`,
				Address: `10.0.0.${number}`,
				Service: { ID: `web-${number}`, Service: "web", Port: 80, Tags: ["a", "é"] },
				Check: { CheckID: `web-${number}`, Name: "web", Status: status, ServiceID: `web-${number}` },
			});
		const lines = [
			...["", "?raw", "?pretty", "?index=0", "?stale", "?consistent&stale", "?a;b"].map((search) => `a/one${search}`),
			...["none", "", "?recurse", "?keys&separator=/", "a/?keys", "a/two?raw", "long", "a/one?index=4&wait=1ms"],
		].map((path) => `/v1/kv/${path}`);

		lines.push(
			...["service/web", "service/web?passing&pretty", "service/web?filter=Service.ID==web-1", "service/none"].map(
				(path) => `/v1/health/${path}`,
			),
			...["service/", "checks/web", "node/node-1", "node/node-1?cached", "node/none", "state/critical"].map(
				(path) => `/v1/health/${path}`,
			),
			...["nodes", "services", "service/web?tag=a", "node/node-1", "node-services/none", "service/web?near=_agent"].map(
				(path) => `/v1/catalog/${path}`,
			),
		);

		const clients = [new RawClient(port), new RawClient(port)];
		const changes = [
			() => register(1, "passing"),
			() => putUrl(`${base}/v1/kv/a/one`, "1"),
			() => putUrl(`${base}/v1/kv/a/two`, "zwei ä"),
			() => putUrl(`${base}/v1/kv/long`, "x".repeat(20_000)),
			() => register(2, "critical"),
			() => putUrl(`${base}/v1/catalog/deregister`, { Node: "node-1" }),
			() => fetch(`${base}/v1/kv/a/one`, { method: "DELETE" }),
		];

		for (const [number, change] of changes.entries()) {
			expect((await change()).status).toBe(200);
			const general = new RawClient(port);
			for (const line of lines) {
				for (const headers of number === 4 ? ["", "Accept-Encoding: gzip\r\n"] : [""]) {
					const expected = general.send(request(`GET ${line}`, headers + uniqueHeader())).readResponse();
					// The third identical request is the first one that is served from the cache.
					for (let again = 0; again < 2; again++) {
						const got = await Promise.all(
							clients.map((client) => client.send(request(`GET ${line}`, headers)).readResponse()),
						);
						// Only the first response with `cached` says `MISS`.
						if (line.includes("cached")) continue;
						for (const response of got) expect(`${line}\n${response}`).toBe(`${line}\n${await expected}`);
					}
					await expected;
				}
			}
			general.destroy();
		}

		for (const client of clients) client.destroy();
	});

	it("are evicted beyond 32 MiB, the oldest first", async () => {
		const { base, read, put } = await countedAgent();
		await put("/v1/kv/a", "1");
		await putUrl(`${base}/v1/kv/large`, "x".repeat(500_000));
		await read("/v1/kv/a");
		const readLarge = (number: number) => read("/v1/kv/large?raw", `X-Number: ${number}\r\n`, 1);
		for (let number = 0; number < 36; number++) await readLarge(number);
		expect([await readLarge(35), await read("/v1/kv/a")]).toEqual([0, 1]);
	});

	it("are recomputed when the leader changes, and for every request while this server may not serve reads", async () => {
		let leads = true;
		const { read, put, leadershipChanged, store } = await countedAgent({ mayServeReads: () => leads });
		await put("/v1/kv/a", "1");
		expect(await read("/v1/kv/a")).toBe(1);
		leads = false;
		const asked = vi.spyOn(store, "kvGet");
		await read("/v1/kv/a");
		expect(asked).toHaveBeenCalledTimes(5);
		leads = true;
		leadershipChanged();
		expect(await read("/v1/kv/a")).toBe(1);
	});

	it("are made each time if they also depend on something else", async () => {
		const { read } = await countedAgent();
		const each = [
			["/v1/kv/a?consistent", 0],
			["/v1/kv/a?index=1&wait=1ms", 0],
			["/v1/kv/a?index=%31&wait=1ms", 0],
			["/v1/kv/a?%69ndex=1&wait=1ms", 0],
			["/v1/health/service/web?cached", 0],
		] as const;
		for (const [path, count] of each) expect([path, await read(path)]).toEqual([path, count]);
		expect(await read("/v1/kv/a", "X-Consul-Token: short\r\n")).toBe(4);
		expect(await read("/v1/kv/a", "X-Consul-Token: other\r\n")).toBe(1);
	});

	it("are counted, and logged while the log shows requests", async () => {
		let isRead = false;
		const lines: string[] = [];
		const logger: Logger = {
			...silentLogger,
			isLevelEnabled: () => isRead,
			debug: (text) => void lines.push(text),
			named: () => logger,
		};
		const { read, metrics } = await countedAgent({ logger });

		await read("/v1/kv/a");
		const [sample] = metrics.report().totals.samples;
		expect([sample?.count, sample?.labels]).toEqual([5, { method: "GET", path: "v1_kv_" }]);

		isRead = true;
		await read("/v1/kv/a");
		expect(lines).toHaveLength(5);
	});
});
