import { afterEach, describe, expect, it } from "vitest";
import { countedAgent } from "../testing/counted-agent.ts";
import { RawClient, request } from "../testing/raw-client.ts";
import { closeAgents } from "../testing/test-agent.ts";

afterEach(closeAgents);

const turn = () => new Promise((resolve) => setImmediate(resolve));

describe("blocking queries with the same question", () => {
	/** Starts an agent and clients that wait for the key `a` to change. */
	async function startWaitingClients(count: number, wait = "60s", parts: Parameters<typeof countedAgent>[0] = {}) {
		const started = await countedAgent(parts);
		const { port, put, store } = started;
		await put("/v1/kv/a", "1");
		const clients = Array.from({ length: count }, () => new RawClient(port));
		const poll = () => request(`GET /v1/kv/a?raw&index=${store.kvGet("a").index}&wait=${wait}`);
		const text = poll();
		// Open every connection before the first client blocks, so that all requests arrive together.
		for (const client of clients) await client.send(request("GET /v1/kv/b")).readResponse();
		for (const client of clients) client.send(text);
		while (store.counts().watchedTopics === 0) await turn();
		// The first request is now blocked and the others have arrived. They are read in the next event loop turns.
		for (let left = 50; left > 0; left--) await turn();
		return { ...started, clients, poll };
	}
	const answered = (metrics: Awaited<ReturnType<typeof countedAgent>>["metrics"]) =>
		metrics.report().totals.samples.find(({ labels }) => labels["path"] === "v1_kv_" && labels["method"] === "GET")
			?.count;

	it("share one query and its response, and each client is counted", async () => {
		const { clients, put, generatedCount, metrics } = await startWaitingClients(300);
		await put("/v1/kv/a", "2");
		const responses = new Set(await Promise.all(clients.map((client) => client.readResponse())));
		expect([...responses]).toEqual([expect.stringMatching(/\r\n\r\n2$/)]);
		// Only two responses were computed: one for the key `b`, and one shared by all but one of the waiting clients.
		expect(generatedCount()).toBe(2);
		expect(answered(metrics)).toBe(600);
	});

	it("end at their own time, and are forgotten when their clients have gone", async () => {
		const { clients, poll, store } = await startWaitingClients(20, "20ms");
		for (const client of clients) expect(await client.readResponse()).toMatch(/\r\n\r\n1$/);
		for (const client of clients) client.send(poll().replace("20ms", "60s"));
		while (store.counts().watchedTopics === 0) await turn();
		for (const client of clients) client.destroy();
		while (store.counts().watchedTopics > 0) await turn();
	});

	it("are counted once if their clients disconnect", async () => {
		const { clients, metrics, server } = await startWaitingClients(5);
		for (const client of clients) client.destroy();
		while ((answered(metrics) ?? 0) < 10) await turn();
		await server.close();
		expect(answered(metrics)).toBe(10);
	});

	it("end when the server closes", async () => {
		const { clients, server } = await startWaitingClients(5);
		const closed = server.close();
		for (const client of clients) expect(await client.readResponse()).toMatch(/^HTTP\/1.1 503 /);
		await closed;
	});

	it("do not share a query while this server may not serve reads", async () => {
		const { clients, put, generatedCount, store } = await startWaitingClients(5, "60s", { mayServeReads: () => false });
		await turn();
		await put("/v1/kv/a", "2");
		for (const client of clients) expect(await client.readResponse()).toMatch(/\r\n\r\n2$/);
		expect([generatedCount(), store.counts().watchedTopics]).toEqual([0, 0]);
	});

	it("never return an older value than another request has seen", async () => {
		const { port } = await countedAgent();
		// There is one writer, and each value is greater than the one before.
		let seen = 0;
		let begun = 0;
		const wrong: string[] = [];

		const readers = Array.from({ length: 16 }, async (_, number) => {
			const client = new RawClient(port);
			let index = "1";
			while (begun < 150) {
				const before = seen;
				const search = number < 6 ? "" : `&index=${index}&wait=20ms`;
				const response = await client.send(request(`GET /v1/kv/a?raw${search}`)).readResponse();
				const value = response.startsWith("HTTP/1.1 200 ")
					? Number(response.slice(response.indexOf("\r\n\r\n") + 4))
					: 0;
				if (!(value >= before && value <= begun)) wrong.push(`${value} after ${before}, at most ${begun}`);
				seen = Math.max(seen, value);
				index = /^X-Consul-Index: (\d+)/m.exec(response)?.[1] ?? "1";
			}
		});

		const writer = new RawClient(port);
		while (begun < 150) {
			begun++;
			await writer.send(request("PUT /v1/kv/a", "", String(begun))).readResponse();
			seen = Math.max(seen, begun);
			// Let some reads hit the cache.
			for (let count = 0; count < begun % 8; count++) await turn();
		}

		await Promise.all(readers);
		expect(wrong).toEqual([]);
	});
});
