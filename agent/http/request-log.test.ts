import { afterEach, describe, expect, it } from "vitest";
import { DiscoError } from "../../lib/errors.ts";
import { createLogger } from "../../lib/log/index.ts";
import { createMetrics } from "../../lib/metrics/index.ts";
import { nodeClock } from "../../lib/node/index.ts";
import { allowAll, type PermissionsSource } from "../security/policy/index.ts";
import { withoutSecrets } from "./server/request-log.ts";
import { agent, closeAgents } from "./testing/test-agent.ts";

afterEach(closeAgents);

describe("log and metrics", () => {
	it("streams the log from the level that is asked for", async () => {
		const logger = createLogger({ level: "error", clock: nodeClock, write: () => {} });
		const { base } = await agent({}, { logger });
		const controller = new AbortController();
		const response = await fetch(`${base}/v1/agent/monitor?loglevel=info&logjson`, { signal: controller.signal });
		logger.debug("not this");
		logger.info("but this");
		const line = new TextDecoder().decode((await response.body?.getReader().read())?.value);
		expect(JSON.parse(line)).toMatchObject({ "@level": "info", "@message": "but this" });
		controller.abort();
	});

	it("tells of every request at debug level, whatever way it came, without its token", async () => {
		let write: (line: string) => void = () => {};
		const logger = createLogger({ level: "debug", clock: nodeClock, write: (line) => write(line) });
		const { base } = await agent({}, { logger });

		const requestAndReadLog = async (path: string) => {
			const line = new Promise<string>((resolve) => {
				write = resolve;
			});
			await (await fetch(base + path)).text();
			return line;
		};

		const line = (url: string) =>
			new RegExp(`\\[DEBUG\\] Request finished: method=GET url=${url} from=127\\.0\\.0\\.1:\\d+ latency=\\S+\n$`);
		expect(await requestAndReadLog("/v1/kv/a")).toMatch(line("/v1/kv/a"));
		expect(await requestAndReadLog("/v1/kv/a?x=1&token=secret")).toMatch(line('"/v1/kv/a\\?x=1&token=<hidden>"'));

		expect(await requestAndReadLog("/v1/agent/self?token=secret")).toMatch(line('"/v1/agent/self\\?token=<hidden>"'));
		expect(await requestAndReadLog("/v1/kv/a?to%6ben=secret")).not.toContain("secret");
	});

	it.each([
		["/v1/kv/a?token=s&x=1&token=t", "/v1/kv/a?token=<hidden>&x=1&token=<hidden>"],
		["/v1/kv/a?tok%65n=s&nottoken=1&token", "/v1/kv/a?tok%65n=<hidden>&nottoken=1&token"],
		["/v1/acl/info/s/t?x", "/v1/acl/info/<hidden>?x"],
		["/v1/acl/token/accessor", "/v1/acl/token/accessor"],
		["/v1/kv/a?%zz=1", "/v1/kv/a?%zz=1"],
	])("shows %s as %s", (url, shown) => {
		expect(withoutSecrets(url)).toBe(shown);
	});

	it("counts requests by route, and Prometheus must be on", async () => {
		const metrics = createMetrics(nodeClock);
		const options = { metrics, prefix: "disco", gaugeHost: "", prometheus: true };
		const { base } = await agent({}, { metrics: options });
		await fetch(`${base}/v1/kv/a/b/c`);

		const text = await (await fetch(`${base}/v1/agent/metrics?format=prometheus`)).text();
		expect(text).toContain('disco_api_http_count{method="GET",path="v1_kv_"} 1');
		const hidden = await agent({}, { metrics: { ...options, isShown: (name) => name !== "disco.api.http" } });
		expect(await (await fetch(`${hidden.base}/v1/agent/metrics?format=prometheus`)).text()).not.toContain("api_http");

		const read = async ({ base }: { readonly base: string }) =>
			(await fetch(`${base}/v1/agent/metrics?format=openmetrics`)).headers.get("content-type");
		expect(await read({ base })).toMatch(/^application\/openmetrics-text/);
		expect(await read(await agent({ compat: true }, { metrics: options }))).toBe("application/json");

		const typeFor = async (accept: string) =>
			(await fetch(`${base}/v1/agent/metrics`, { headers: { accept } })).headers.get("content-type");
		for (const accept of ["application/openmetrics-text;version=1.0.0,*/*;q=0.1", "text/plain; version=0.0.4"])
			expect(await typeFor(accept)).toMatch(/^text\/plain; version=0.0.4/);
		expect(await typeFor("application/json, text/plain, */*")).toBe("application/json");

		const off = await agent();
		expect((await fetch(`${off.base}/v1/agent/metrics?format=prometheus`)).status).toBe(415);
	});
});

describe("audit log", () => {
	it("records every write with its author, source and outcome, and no secrets", async () => {
		const events: unknown[] = [];
		const permissions = {
			getPermissions: async (token: string) => {
				if (token === "unknown") throw new DiscoError("ACL_NOT_FOUND", "ACL not found");
				return { accessorId: `accessor of ${token}`, permissions: allowAll };
			},
		} as unknown as PermissionsSource;

		const { base } = await agent({}, { permissions, audit: (event) => void events.push(event) });
		const put = async (path: string, headers = {}) =>
			(await fetch(base + path, { method: "PUT", body: "x", headers: { "user-agent": "test", ...headers } })).text();
		await put("/v1/disco/announce?pretty");
		await put("/v1/kv/a?token=secret", { "x-request-id": "r1" });
		await (await fetch(`${base}/v1/kv/a`)).text();
		await put("/v1/agent/force-leave/x", { "x-consul-token": "unknown" });

		await expect.poll(() => events).toHaveLength(2);
		const request = { remote_addr: expect.stringMatching(/^127\.0\.0\.1:\d+$/), user_agent: "test", operation: "PUT" };
		expect(events).toMatchObject([
			{
				auth: { accessor_id: "accessor of secret" },
				request: { ...request, id: "r1", endpoint: "/v1/kv/a?token=<hidden>" },
				response: { status: "200" },
			},
			{
				auth: { accessor_id: "" },
				request: { ...request, endpoint: "/v1/agent/force-leave/x" },
				response: { status: "403" },
			},
		]);
	});
});

it("changes the levels of modules at run time", async () => {
	const lines: string[] = [];
	const logger = createLogger({ level: "info", clock: nodeClock, write: (line) => void lines.push(line) });
	const { base } = await agent({}, { logger });
	const put = (body: object) => fetch(`${base}/v1/disco/log-level`, { method: "PUT", body: JSON.stringify(body) });
	expect(await (await put({ Modules: { raft: "DEBUG" } })).json()).toEqual({
		Level: "info",
		Modules: { "agent.raft": "debug" },
	});
	expect((await put({ Level: "loud" })).status).toBe(400);

	logger.named("agent.raft").debug("shown");
	expect(lines.join("")).toContain("agent.raft: shown");
	expect(await (await put({ Level: "error", Modules: { "agent.raft": "" } })).json()).toEqual({
		Level: "error",
		Modules: {},
	});
});
