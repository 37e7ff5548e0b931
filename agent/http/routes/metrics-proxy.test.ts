import { createServer, type Server } from "node:http";
import type { AddressInfo } from "node:net";
import { afterAll, afterEach, beforeAll, describe, expect, it } from "vitest";
import { compilePermissions, parsePolicy } from "../../security/policy/index.ts";
import { agent, closeAgents } from "../testing/test-agent.ts";

let server: Server;
let baseUrl: string;
/** The requests that the metrics server has received. */
const received: { readonly url: string; readonly headers: NodeJS.Dict<string | string[]> }[] = [];

beforeAll(async () => {
	server = createServer(({ url = "", headers }, response) => {
		received.push({ url, headers });
		if (url.includes("large")) {
			response.on("error", () => {});
			for (let piece = 0; piece < 17; piece++) response.write(Buffer.alloc(1024 * 1024));
			response.end();
		} else if (url.includes("broken")) response.destroy();
		else response.writeHead(url.includes("bad") ? 400 : 200, { "Content-Type": "application/json" }).end('{"up":1}');
	});
	await new Promise<void>((resolve) => server.listen(0, "127.0.0.1", resolve));
	baseUrl = `http://127.0.0.1:${(server.address() as AddressInfo).port}/prom`;
});
afterAll(() => server.close());
afterEach(async () => {
	received.length = 0;
	await closeAgents();
});

const proxy = "/v1/internal/ui/metrics-proxy";

/** Starts an agent that proxies metrics queries. The token `t` has the given rules. */
async function start(rules = 'node_prefix "" { policy = "read" } service_prefix "" { policy = "read" }') {
	const permissions = compilePermissions([parsePolicy(rules, "p")], "deny");
	const none = compilePermissions([], "deny");
	const allowedPaths = ["/api/v1/query", "/prom/api/v1/labels"];
	const metrics = {
		provider: "prometheus",
		optionsJson: "",
		proxy: { baseUrl, headers: [["Authorization", "Bearer metrics"]] as const, allowedPaths },
	};
	const { base } = await agent(
		{},
		{
			ui: { dir: "", contentPath: "/ui/", metrics },
			permissions: {
				getPermissions: (secret) => ({
					accessorId: secret || "anonymous",
					permissions: secret === "t" ? permissions : none,
				}),
			},
		},
	);

	return (path: string, headers: Record<string, string> = { "X-Consul-Token": "t" }) =>
		fetch(`${base}${proxy}${path}`, { headers });
}

describe("the proxy for metrics", () => {
	it("forwards allowed paths with the configured headers, and neither token nor cookies", async () => {
		const ask = await start();
		const response = await ask("/api/v1/query?query=up%7Ba%3D%22b%22%7D&token=t&time=1", { Cookie: "c=1" });
		expect(response.status).toBe(200);
		expect(response.headers.get("content-type")).toBe("application/json");
		expect(await response.json()).toEqual({ up: 1 });
		expect((await ask("/api/v1/labels", { Authorization: "Bearer t" })).status).toBe(200);
		expect(received.map(({ url }) => url)).toEqual([
			"/prom/api/v1/query?query=up%7Ba%3D%22b%22%7D&time=1",
			"/prom/api/v1/labels",
		]);

		for (const { headers } of received) {
			expect(headers).not.toHaveProperty("x-consul-token");
			expect(headers).not.toHaveProperty("cookie");
			expect(headers["authorization"]).toBe("Bearer metrics");
		}
	});

	it.each(["/api/v1/series", "/", "/api/v1/query/", "/api/v1/query/..%2Fadmin"])(
		"refuses %s without asking the server",
		async (path) => {
			expect((await (await start())(path)).status).toBe(403);
			expect(received).toEqual([]);
		},
	);

	it.each([
		["node", 'service_prefix "" { policy = "read" }'],
		[
			"service",
			'node_prefix "" { policy = "read" } service_prefix "" { policy = "read" } service "db" { policy = "deny" }',
		],
	])("needs the right to read every %s", async (resource, rules) => {
		const response = await (await start(rules))("/api/v1/query");
		expect(response.status).toBe(403);
		expect(await response.text()).toContain(`lacks permission '${resource}:read' on "all ${resource}s"`);
		expect(received).toEqual([]);
	});

	it("forwards the server's errors, and reports responses that are broken or too large", async () => {
		const ask = await start();
		expect((await ask("/api/v1/query?bad")).status).toBe(400);
		expect((await ask("/api/v1/query?broken")).status).toBe(502);
		expect((await ask("/api/v1/query?large")).status).toBe(502);
	});

	it("is off unless it is configured", async () => {
		const withoutUi = await fetch(`${(await agent()).base}${proxy}/api/v1/query`);
		expect([withoutUi.status, await withoutUi.text()]).toEqual([404, "UI is not enabled"]);
		const { base } = await agent({}, { ui: { dir: "", contentPath: "/ui/" } });
		const response = await fetch(`${base}${proxy}/api/v1/query`);
		expect([response.status, await response.text()]).toEqual([404, "Metrics proxy is not enabled"]);
	});
});
