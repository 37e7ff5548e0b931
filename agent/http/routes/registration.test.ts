import { afterEach, describe, expect, it } from "vitest";
import { agent, closeAgents, list, put } from "../testing/test-agent.ts";

afterEach(closeAgents);

describe("registration", () => {
	const published =
		'{"service":{"id":"api-1","name":"api","tags":["demo"],"address":"127.0.0.1","port":5000,"checks":{"name":"Health api","http":"http://127.0.0.1:5000/api/health","interval":"10s"}}}';

	it("accepts the published example unchanged, and immediately includes it in every response", async () => {
		const { base } = await agent();
		expect((await put(`${base}/v1/agent/service/register`, published)).status).toBe(200);
		const [service] = await list(`${base}/v1/catalog/service/api`);
		expect(service).toMatchObject({ ServiceID: "api-1", ServiceTags: ["demo"], ServicePort: 5000, Node: "n1" });
		const [entry] = await list(`${base}/v1/health/service/api`);
		expect(entry?.["Checks"]).toMatchObject([
			{ CheckID: "service:api-1", Name: "Health api", Interval: "10s", Type: "http" },
		]);
	});

	it.each([
		["", 2],
		["?replace-existing-checks=false", 2],
		["?replace-existing-checks=true", 1],
		["?replace-existing-checks", 1],
	])("with %s leaves %i checks", async (query, count) => {
		const { base } = await agent();
		const check = (id: string) => ({ Name: "web", Check: { CheckID: id, TTL: "1m" } });
		await put(`${base}/v1/agent/service/register`, check("a"));
		expect((await put(`${base}/v1/agent/service/register${query}`, check("b"))).status).toBe(200);
		expect(await list(`${base}/v1/health/checks/web`)).toHaveLength(count);
	});

	it.each([
		["none?index=-1", 400],
		["none?wait=x", 400],
		["none?max_stale=x", 404],
		["web?stale&consistent", 200],
	])("checks only index and wait when it reads a service: %s gets %i", async (path, status) => {
		const { base } = await agent();
		await put(`${base}/v1/agent/service/register`, { Name: "web" });
		expect((await fetch(`${base}/v1/agent/service/${path}`)).status).toBe(status);
	});

	it("refuses the envelope with -compat, as the reference does", async () => {
		const { base } = await agent({ compat: true });
		const response = await put(`${base}/v1/agent/service/register`, published);
		expect(response.status).toBe(400);
		expect(await response.text()).toBe('Request decode failed: json: unknown field "service"');
	});

	it.each([
		["{", 400, "unexpected EOF"],
		["", 400, "EOF"],
		["[]", 400, "the body must be an object"],
		['{"Name":"x","Port":"80"}', 400, 'field Port must be a whole number, not "80"'],
		['{"Name":"x","Zap":1}', 400, 'unknown field "Zap"'],
		['{"ID":"x"}', 400, "Missing service name"],
		['{"Name":"x","Address":"0.0.0.0"}', 400, "Invalid service address"],
		['{"Name":"x","Check":{"HTTP":"http://x"}}', 400, "Interval must be > 0"],
		['{"Name":"x","Check":{"HTTP":"http://x","Interval":"soon"}}', 400, 'invalid duration "soon"'],
		['{"Name":"x","Check":{"Args":["true"],"Interval":"1s"}}', 500, "Scripts are disabled"],
		['{"Name":"x","Meta":{"a b":"c"}}', 400, "Key contains invalid characters"],
		['{"Name":"x","Weights":{"Passing":-1}}', 400, "Passing must be greater than 0"],
		['{"Name":"x","Connect":{"SidecarService":{"Zap":1}}}', 400, 'unknown field "Zap"'],
	])("refuses %s with %i", async (body, status, text) => {
		const { base } = await agent();
		const response = await put(`${base}/v1/agent/service/register`, body);
		expect(response.status).toBe(status);
		expect(await response.text()).toContain(text);
	});
});

describe("fields without an effect, and several ports", () => {
	const rare = {
		Kind: "connect-proxy",
		SocketPath: "/run/web.sock",
		Ports: [
			{ Name: "http", Port: 80, Default: true },
			{ Name: "admin", Port: 81, Default: false },
		],
		Locality: { Region: "eu", Zone: "eu-1" },
		Proxy: { DestinationServiceName: "db", Config: { a: [1, { b: null }] } },
		Connect: { SidecarService: { Port: 9 } },
	};
	const inCatalog = {
		ServiceKind: rare.Kind,
		ServiceSocketPath: rare.SocketPath,
		ServicePort: 80,
		ServicePorts: rare.Ports,
		ServiceLocality: rare.Locality,
		ServiceProxy: rare.Proxy,
		ServiceConnect: rare.Connect,
	};

	it("returns what was registered at the agent", async () => {
		const { base } = await agent();
		expect((await put(`${base}/v1/agent/service/register`, { Name: "web", ...rare })).status).toBe(200);
		expect(await list(`${base}/v1/agent/service/web`)).toMatchObject({ ...rare, Port: 80 });
		expect(await list(`${base}/v1/catalog/service/web`)).toMatchObject([inCatalog]);
		expect(await list(`${base}/v1/health/service/web`)).toMatchObject([{ Service: { ...rare, Port: 80 } }]);
	});

	it("returns what was registered in the catalog, and accepts its own response as input", async () => {
		const { base } = await agent({ compat: true });
		const definition = { TCP: "x:1", TCPUseTLS: true, Interval: "10s", TLSSkipVerify: true };
		const Check = { CheckID: "c", ServiceID: "web", ExposedPort: 21500, Definition: definition };
		const Service = { Service: "web", Tags: ["a"], ...rare };
		const node = { Node: "other", Address: "10.0.0.9", Locality: { Region: "us" } };
		expect((await put(`${base}/v1/catalog/register`, { ...node, Service, Check })).status).toBe(200);
		const [entry] = await list(`${base}/v1/health/service/web`);
		expect(entry).toMatchObject({ Node: node, Service: { ...rare, Port: 80 }, Checks: [Check] });
		const back = [{ Service: { Verb: "set", Node: "other", Service: entry?.["Service"] } }];
		expect((await put(`${base}/v1/txn`, back)).status).toBe(200);
		expect(await list(`${base}/v1/health/service/web`)).toEqual([entry]);
	});

	it.each([
		[{ Locality: { Zone: "z" } }, "zone cannot be set without region"],
		[{ Ports: [{ Name: "a", Port: 1 }] }, "must have Default"],
	])("refuses %j in the catalog and in transactions", async (fields, text) => {
		const { base } = await agent();
		const Service = { Service: "web", ...fields };
		const response = await put(`${base}/v1/catalog/register`, { Node: "o", Address: "10.0.0.9", Service });
		expect([response.status, await response.text()]).toEqual([500, expect.stringContaining(text)]);
		const txn = await put(`${base}/v1/txn`, [{ Service: { Verb: "set", Node: "n1", Service } }]);
		expect([txn.status, await txn.text()]).toEqual([400, expect.stringContaining(text)]);
	});
});

describe("several services in one request", () => {
	it("registers all", async () => {
		const { base } = await agent();
		const body = [
			{ Name: "a", Port: 1 },
			{ Name: "b", Port: 2, Check: { TTL: "10s" } },
		];
		expect((await put(`${base}/v1/agent/services/register`, body)).status).toBe(200);
		expect(await list(`${base}/v1/catalog/service/a`)).toHaveLength(1);
		expect(await list(`${base}/v1/health/checks/b`)).toHaveLength(1);
	});

	it.each([
		[[{ Name: "a" }, { Name: "" }], "[1]: Missing service name"],
		[[{ Name: "a" }, { Name: "a" }], '[1]: id "a" is in the list twice'],
		[{ Name: "a" }, "the body must be a list"],
		[Array.from({ length: 1_001 }, (_, number) => ({ Name: `s${number}` })), "send at most 1000"],
	])("registers none of %.60j", async (body, text) => {
		const { base } = await agent();
		const response = await put(`${base}/v1/agent/services/register`, body);
		expect(response.status).toBe(400);
		expect(await response.text()).toContain(text);
		expect(await (await fetch(`${base}/v1/agent/services`)).json()).toEqual({});
	});
});

describe("draining", () => {
	it("is maintenance whose notes say until when", async () => {
		const { base } = await agent();
		await put(`${base}/v1/agent/service/register`, { Name: "a" });
		const beforeMs = Date.now();
		expect((await put(`${base}/v1/agent/service/drain/a?for=20s`)).status).toBe(200);
		const [check] = await list(`${base}/v1/health/checks/a`);
		expect(check).toMatchObject({ CheckID: "_service_maintenance:a", Status: "critical" });
		const [, until = ""] = /^draining until (.+), on request$/.exec(String(check?.["Notes"])) ?? [];
		expect(Date.parse(until)).toBeGreaterThanOrEqual(beforeMs + 20_000);
		expect(await list(`${base}/v1/health/service/a?passing`)).toEqual([]);
	});

	it.each([
		["a?for=soon", 400],
		["a?for=-1s", 400],
		["a?for=25h", 400],
		["b", 404],
	])("refuses %s with %i", async (path, status) => {
		const { base } = await agent();
		await put(`${base}/v1/agent/service/register`, { Name: "a" });
		expect((await put(`${base}/v1/agent/service/drain/${path}`)).status).toBe(status);
	});
});
