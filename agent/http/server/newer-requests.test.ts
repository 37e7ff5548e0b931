import { connect } from "node:net";
import { afterEach, describe, expect, it } from "vitest";
import { agent, closeAgents, list, put } from "../testing/test-agent.ts";
import { resolveTimeLimits } from "./time-limits.ts";

afterEach(closeAgents);

/** Sends bytes on one connection and returns everything that arrives until it is closed. */
function exchange(port: number, bytes: string | Buffer): Promise<string> {
	return new Promise((resolve, reject) => {
		const socket = connect(port, "127.0.0.1", () => socket.write(bytes));
		let response = "";
		socket.on("data", (data) => (response += data.toString()));
		socket.on("close", () => resolve(response));
		socket.on("error", reject);
	});
}

describe("URLs with raw UTF-8", () => {
	it("mean the same as escaped ones", async () => {
		const { base, port } = await agent();
		await put(`${base}/v1/agent/check/register`, { ID: "job", Name: "job", TTL: "60s" });
		const general = await exchange(
			port,
			"PUT /v1/agent/check/pass/job?note=läuft HTTP/1.1\r\nHost: a\r\nConnection: close\r\n\r\n",
		);
		expect(general).toMatch(/^HTTP\/1\.1 200 OK\r\n/);
		const checks = (await (await fetch(`${base}/v1/agent/checks`)).json()) as Record<string, { Output: string }>;
		expect(checks["job"]?.Output).toBe("läuft");
		const key = "PUT /v1/kv/日本/ключ HTTP/1.1\r\nHost: a\r\nConnection: close\r\nContent-Length: 1\r\n\r\nx";
		expect(await exchange(port, key + key)).toMatch(/^HTTP\/1\.1 200 OK\r\n/);
		expect(await (await fetch(`${base}/v1/kv/?keys`)).json()).toEqual(["日本/ключ"]);
	});

	it("keeps a note that is not UTF-8", async () => {
		const { base, port } = await agent();
		await put(`${base}/v1/agent/check/register`, { ID: "job", Name: "job", TTL: "60s" });
		await exchange(
			port,
			Buffer.from("PUT /v1/agent/check/pass/job?note=läuft HTTP/1.1\r\nHost: a\r\nConnection: close\r\n\r\n", "latin1"),
		);
		const checks = (await (await fetch(`${base}/v1/agent/checks`)).json()) as Record<string, { Output: string }>;
		expect(checks["job"]?.Output).toBe("l\ufffduft");
	});
});

describe("requests of unusual clients", () => {
	it("treats an absolute URL in the request line as its path", async () => {
		const { port } = await agent();
		const get = (target: string) => exchange(port, `GET ${target} HTTP/1.1\r\nHost: a\r\nConnection: close\r\n\r\n`);
		expect(await get("http://10.0.0.1:8500/v1/status/leader?pretty")).toMatch(/200 OK.*"127\.0\.0\.1:8300"/s);
		expect(await get("HTTP://a")).toMatch(/^HTTP\/1\.1 404 /);
	});

	it("reads JSON that was saved in UTF-16", async () => {
		const { base } = await agent();
		const body = Buffer.from('\ufeff{"Name": "käse"}', "utf16le");
		expect((await fetch(`${base}/v1/agent/service/register`, { method: "PUT", body })).status).toBe(200);
		expect(Object.keys((await (await fetch(`${base}/v1/agent/services`)).json()) as object)).toEqual(["käse"]);
	});
});

describe("names of parameters since Consul 1.16", () => {
	it("sends ?datacenter= where ?dc= goes", async () => {
		const { base } = await agent();
		for (const name of ["dc", "datacenter"]) {
			const response = await put(`${base}/v1/kv/a?${name}=dc2`, "x");
			expect([response.status, await response.text()]).toEqual([500, expect.stringContaining("No path to datacenter")]);
		}
		expect((await fetch(`${base}/v1/kv/a`)).status).toBe(404);
		expect(await list(`${base}/v1/catalog/nodes?datacenter=dc1`)).toHaveLength(1);
	});

	it.each(["ns", "namespace", "partition", "ap"])("refuses ?%s=", async (name) => {
		const { base } = await agent();
		const response = await put(`${base}/v1/kv/a?${name}=x`, "x");
		expect([response.status, await response.text()]).toEqual([400, expect.stringContaining(`"${name}"`)]);
	});
});

describe("limits", () => {
	it("refuses reports to the agent above 512 KiB, and names the option", async () => {
		const { base } = await agent();
		const body = { Name: "web", Meta: { a: "x".repeat(600_000) } };
		const response = await put(`${base}/v1/agent/service/register`, body);
		expect([response.status, await response.text()]).toEqual([
			413,
			expect.stringContaining("http_max_request_body_size"),
		]);
		const { base: larger } = await agent({ agentBodyBytesMax: 1_000_000 });
		expect((await put(`${larger}/v1/agent/service/register`, body)).status).toBe(400);
	});

	it("rejects input that is not HTTP, with a reason", async () => {
		const { port } = await agent({ headerBytesMax: 5_000 });
		expect(await exchange(port, "hello\r\n\r\n")).toMatch(/^HTTP\/1\.1 400 .*not an HTTP request/s);
		const large = `GET / HTTP/1.1\r\nHost: a\r\nX: ${"x".repeat(6_000)}\r\n\r\n`;
		expect(await exchange(port, large)).toMatch(/^HTTP\/1\.1 431 .*http_config\.max_header_bytes/s);
	});

	it("never let a blocking query end early", () => {
		const config = { listen: [], nodeName: "n", datacenter: "d", pretty: false, scriptChecks: false, compat: false };
		const short = resolveTimeLimits({ ...config, timeLimits: { responseMs: 1_000, requestMs: 10, headersMs: 20.5 } });
		expect(short.idleTimeoutMs).toBeGreaterThan(637_500);
		expect(short).toMatchObject({ requestTimeoutMs: 10, headersTimeoutMs: 10, checkEveryMs: 50 });
		expect(resolveTimeLimits({ ...config, timeLimits: { keepAliveMs: 2_000 } }).checkEveryMs).toBe(500);
		expect(resolveTimeLimits(config).checkEveryMs).toBe(5_000);
		expect(resolveTimeLimits({ ...config, waitMaxMs: 3_600_000 }).idleTimeoutMs).toBeGreaterThan(3_825_000);
		expect(resolveTimeLimits({ ...config, timeLimits: { keepAliveMs: 1e12 } }).keepAliveTimeoutMs).toBe(2 ** 31 - 1);
	});
});
