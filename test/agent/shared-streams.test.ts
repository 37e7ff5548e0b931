import { once } from "node:events";
import { Agent, get, type IncomingMessage } from "node:http";
import { afterEach, describe, expect, it, vi } from "vitest";
import { RawClient, request } from "../../agent/http/testing/raw-client.ts";
import { agent, closeAgents, put } from "../../agent/http/testing/test-agent.ts";
import { allowAll } from "../../agent/security/policy/index.ts";
import { DiscoError } from "../../lib/errors.ts";
import { eventually } from "../support/programs.ts";

afterEach(closeAgents);

/** This header makes node:http handle the request, which gives each client its own stream. */
const unusual = { "Keep-Alive": "timeout=5" };

async function listen(url: string, headers = {}) {
	const outgoing = get(url, { headers, agent: new Agent({ keepAlive: true }) });
	const [response] = (await once(outgoing, "response")) as [IncomingMessage];
	const client = { response, text: "", error: undefined as unknown };
	response.setEncoding("utf8");
	response.on("data", (text) => {
		client.text += text;
	});
	response.on("error", (error) => {
		client.error = error;
	});
	return client;
}

type Client = Awaited<ReturnType<typeof listen>>;
const many = (count: number, url: string) => Promise.all(Array.from({ length: count }, () => listen(url)));
const idsOf = ({ text }: Client) => [...text.matchAll(/^id: (\d+)/gm)].map(([, id]) => Number(id));
const reached = (clients: Client[], index: number) =>
	vi.waitUntil(() => clients.every((each) => each.text.endsWith("\n\n") && idsOf(each).at(-1) === index), {
		timeout: 20_000,
		interval: 2,
	});

/** Returns the keys that a client knows from its snapshots and deltas. */
function knownKeys({ text }: Client) {
	let known: Record<string, unknown> = {};
	for (const [, event, json = ""] of text.matchAll(/^event: (.*)\ndata: (.*)/gm)) {
		const data = JSON.parse(json);
		known = event === "snapshot" ? data : { ...known, ...data.Added, ...data.Changed };
		for (const key of data.Removed ?? []) delete known[key];
	}
	return Object.keys(known)
		.sort()
		.map((key) => known[key]);
}

describe("shared event streams", () => {
	it.each(["stream", "stream&delta"])("have the headers and events of node:http with ?%s", async (search) => {
		const { base, store } = await agent();
		await put(`${base}/v1/kv/p/0`, "é");
		const url = `${base}/v1/kv/p/?recurse&${search}`;
		const clients = [await listen(url, unusual), ...(await many(4, url))];
		await reached(clients, store.kvGet("p/0").index);
		for (const key of ["p/1", "p/é", "p/3", "p/1"]) {
			await put(`${base}/v1/kv/${key}`, `${store.changes}`.padEnd(200_000));
			await reached(clients, store.kvGet(key).index);
		}
		const heads = clients.map(({ response }) => response.rawHeaders.join("\n").replace(/Date\n.*/, ""));
		expect(new Set(heads).size).toBe(1);
		expect(new Set(clients.map(({ text }) => text)).size).toBe(1);
	});

	it("share one read, also after the first client has left, and free it after the last one", async () => {
		const { base, store } = await agent();
		await put(`${base}/v1/kv/a`, "1");
		const first = await listen(`${base}/v1/kv/a?stream`);
		const clients = await many(40, `${base}/v1/kv/a?stream`);
		await reached(clients, store.kvGet("a").index);
		first.response.destroy();

		const reads = vi.spyOn(store, "kvGet");
		for (const value of ["2", "3"]) {
			reads.mockClear();
			await put(`${base}/v1/kv/a`, value);
			await reached(clients, store.kvGet("a").index);
		}

		expect(reads.mock.calls.length).toBeGreaterThan(1);
		expect(reads.mock.calls.length).toBeLessThan(20);
		for (const { response } of clients) response.destroy();
		await eventually("no query waits", () => store.counts().watchedTopics === 0);
	});

	it("give the whole state to clients that arrive between writes", async () => {
		const { base, store } = await agent();
		const arriving = [];

		for (let step = 0; step < 60; step++) {
			arriving.push(listen(`${base}/v1/kv/p/?recurse&stream&delta`));
			await fetch(`${base}/v1/kv/p/${step % 7}`, { method: step % 3 === 0 ? "DELETE" : "PUT", body: `${step}` });
		}

		const clients = await Promise.all(arriving);
		await put(`${base}/v1/kv/p/last`);
		await reached(clients, store.kvGet("p/last").index);

		const expected = await (await fetch(`${base}/v1/kv/p/?recurse`)).json();
		for (const client of clients) {
			expect(knownKeys(client)).toEqual(expected);
			expect(idsOf(client)).toEqual([...new Set(idsOf(client))].sort((a, b) => a - b));
		}
	});

	it("leave out events for a client that does not read, and continue for the others", async () => {
		const { base, store } = await agent();
		const [slow, ...others] = (await many(3, `${base}/v1/kv/a?stream&delta`)) as [Client, ...Client[]];
		slow.response.pause();
		const writes = 50;
		for (let step = 0; step < writes; step++) {
			for (const other of others) other.text = "";
			await put(`${base}/v1/kv/a`, `${step}`.padEnd(500_000));
			await reached(others, store.kvGet("a").index);
		}
		slow.response.resume();
		await reached([slow], store.kvGet("a").index);
		expect(idsOf(slow).length).toBeLessThan(writes);
		expect(knownKeys(slow)).toEqual(await (await fetch(`${base}/v1/kv/a`)).json());
	});

	it("end with an error when their token is deleted, and refuse it afterwards", async () => {
		let isDeleted = false;
		const getPermissions = () => {
			if (isDeleted) throw new DiscoError("ACL_NOT_FOUND", "ACL not found");
			return { accessorId: "a", permissions: allowAll };
		};

		const { base, port, store } = await agent({}, { permissions: { getPermissions } as never });
		await put(`${base}/v1/kv/a`, "1");
		const clients = await many(4, `${base}/v1/kv/a?stream`);
		await reached(clients, store.kvGet("a").index);

		store.listen(() => {
			isDeleted = true;
		});

		await put(`${base}/v1/kv/a`, "secret");
		await eventually("the streams have ended", () => clients.every(({ response }) => response.complete));
		for (const { text } of clients) expect(text).toMatch(/"MQ==".*\n\nevent: error\ndata: "ACL not found"\n\n$/);

		const refused = new RawClient(port).send(request("GET /v1/kv/a?stream").repeat(2));
		for (let time = 0; time < 2; time++) expect(await refused.readResponse()).toMatch(/^HTTP\/1.1 403 /);
	});

	it("end completely when the agent stops", async () => {
		const { base, server } = await agent();
		const clients = await many(4, `${base}/v1/catalog/nodes?stream`);
		await server.close();
		await eventually("the streams have ended", () => clients.every(({ response }) => response.closed));
		expect(clients.filter(({ error }) => error !== undefined)).toEqual([]);
	});
});
