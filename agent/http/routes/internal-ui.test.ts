import { afterEach, describe, expect, it } from "vitest";
import type { BriefServiceSummary } from "../../../protocol/api/index.ts";
import { agent, closeAgents, list, put } from "../testing/test-agent.ts";

afterEach(closeAgents);

const ui = "/v1/internal/ui";

/** Registers a service instance. `checks` lists the status of each of its checks. */
async function register(base: string, node: string, ID: string, checks: readonly string[] = [], more = {}) {
	const body = {
		Node: node,
		Address: "10.0.0.1",
		Service: { ID, Service: ID.split("-")[0], ...more },
		Checks: checks.map((Status, at) => ({ CheckID: `${ID}:${at}`, ServiceID: ID, Name: "alive", Status, Output: "o" })),
	};
	expect((await put(`${base}/v1/catalog/register`, body)).status).toBe(200);
}

const nodeCheck = (base: string, Node: string, Status: string, CheckID = "disk") =>
	put(`${base}/v1/catalog/register`, { Node, Address: "10.0.0.1", Check: { CheckID, Name: "disk", Status } });

describe("/v1/internal/ui/services", () => {
	it("counts a node's check once", async () => {
		const { base } = await agent();
		await register(base, "a", "web-1", ["passing"], { Tags: ["y", "x"], Meta: { "external-source": "nomad" } });
		await register(base, "a", "web-2", ["warning"], { Tags: ["x"] });
		await nodeCheck(base, "a", "critical");
		expect(await list(`${base}${ui}/services`)).toEqual([
			{
				Name: "web",
				Datacenter: "dc1",
				Tags: ["x", "y"],
				Nodes: ["a", "a"],
				ExternalSources: ["nomad"],
				InstanceCount: 2,
				ChecksPassing: 1,
				ChecksWarning: 1,
				ChecksCritical: 1,
				GatewayConfig: {},
				TransparentProxy: false,
				ConnectNative: false,
				ConnectedWithProxy: false,
				ConnectedWithGateway: false,
			},
		]);
	});

	it("summarizes only instances that pass the filter", async () => {
		const { base } = await agent();
		await register(base, "a", "web-1");
		await register(base, "b", "web-2");
		await register(base, "a", "db");
		const found = await list(`${base}${ui}/services?filter=${encodeURIComponent('Node.Node == "b"')}`);
		expect(found).toMatchObject([{ Name: "web", Nodes: ["b"], InstanceCount: 1 }]);
	});

	it("separates names that differ only in case", async () => {
		const { base } = await agent();
		await register(base, "a", "web-1");
		await register(base, "a", "Web-2");
		await register(base, "a", "app");
		expect((await list(`${base}${ui}/services`)).map(({ Name }) => Name)).toEqual(["Web", "app", "web"]);
	});

	it("says with brief how many instances work", async () => {
		const { base } = await agent();
		const summary = async () => (await list(`${base}${ui}/services?brief`))[0] as unknown as BriefServiceSummary;
		await register(base, "a", "web-1", ["passing", "warning"]);
		await register(base, "b", "web-2", ["passing"]);
		await register(base, "b", "web-3");
		expect(await summary()).toMatchObject({
			Status: "warning",
			Reason: "o",
			NodeCount: 2,
			InstancesPassing: 1,
			InstancesUnchecked: 1,
			InstancesWarning: 1,
		});

		await nodeCheck(base, "b", "critical");
		expect(await summary()).toMatchObject({ Status: "critical", InstancesCritical: 2, InstancesPassing: 0 });
		await nodeCheck(base, "b", "critical", "_node_maintenance");
		expect(await summary()).toMatchObject({ Status: "warning", InstancesCritical: 0, InstancesMaintenance: 2 });
		expect(await summary()).not.toHaveProperty("Nodes");
	});

	it("waits for a change of a check", async () => {
		const { base } = await agent();
		await register(base, "a", "web", ["passing"]);
		const index = (await fetch(`${base}${ui}/services`)).headers.get("x-consul-index");
		const next = list(`${base}${ui}/services?index=${index}`);
		await register(base, "a", "web", ["critical"]);
		expect(await next).toMatchObject([{ ChecksCritical: 1 }]);
	});
});

describe("/v1/internal/ui/nodes", () => {
	it("returns services and checks, and with brief a summary", async () => {
		const { base } = await agent();
		await register(base, "a", "web", ["passing"]);
		const whole = { Node: "a", Services: [{ ID: "web", Tags: null }], Checks: [{ CheckID: "web:0", Output: "o" }] };
		expect(await list(`${base}${ui}/nodes`)).toMatchObject([whole, { Node: "n1", Services: [] }]);
		expect(await list(`${base}${ui}/node/a`)).toMatchObject(whole);

		const text = await (await fetch(`${base}${ui}/node/a?brief`)).text();
		expect(text).toContain('"CheckID":"web:0"');
		expect(text).not.toMatch(/"(?:Output|Notes|Definition)"/);

		await register(base, "a", "db", ["critical"]);
		await nodeCheck(base, "a", "warning");
		const summary = { Status: "warning", Reason: "disk", ServiceCount: 2, ServicesCritical: 1 };
		expect(await list(`${base}${ui}/nodes?brief`)).toMatchObject([{ Node: "a", ...summary }, { Node: "n1" }]);

		const filter = encodeURIComponent('Node == "a"');
		expect(await list(`${base}${ui}/nodes?brief&filter=${filter}`)).toMatchObject([{ Node: "a", ...summary }]);
		// A filter must not affect later responses.
		await register(base, "b", "db");

		const [ofFilter] = await list(`${base}${ui}/nodes?brief&filter=${filter.replace("a", "b")}`);
		expect((await list(`${base}${ui}/nodes?brief`)).find(({ Node }) => Node === "b")).toEqual(ofFilter);
		await nodeCheck(base, "a", "critical");
		expect(await list(`${base}${ui}/nodes?brief&filter=${filter}`)).toMatchObject([{ ServicesCritical: 2 }]);
	});

	it("returns 404 for an unknown node", async () => {
		const { base } = await agent();
		expect((await fetch(`${base}${ui}/node/none`)).status).toBe(404);
		expect((await fetch(`${base}${ui}/node/`)).status).toBe(400);
	});
});

it("handles the service mesh requests of Consul's UI", async () => {
	const { base } = await agent();
	const chain = await fetch(`${base}/v1/discovery-chain/web?dc=dc1`);
	expect([chain.status, await chain.text()]).toEqual([500, "Connect must be enabled in order to use this endpoint"]);
	expect(await list(`${base}/v1/connect/intentions?dc=dc1`)).toEqual([]);
	expect((await fetch(`${base}/v1/connect/intentions/exact`)).status).toBe(404);
	const topology = await fetch(`${base}/v1/internal/ui/service-topology/web?dc=dc1&kind=`);
	expect(await topology.json()).toMatchObject({ Protocol: "tcp", Upstreams: [], Downstreams: [] });
	expect(topology.headers.get("x-consul-index")).not.toBeNull();
	expect((await fetch(`${base}/v1/internal/ui/service-topology/web`)).status).toBe(400);
	expect(await list(`${base}/v1/internal/ui/gateway-services-nodes/web`)).toEqual([]);
});

it("/v1/health/service?brief leaves out what checks say", async () => {
	const { base } = await agent();
	await register(base, "a", "web", ["passing"]);
	const [entry] = await list(`${base}/v1/health/service/web?brief`);
	expect(entry).toMatchObject({ Node: { Node: "a" }, Checks: [{ CheckID: "web:0", Status: "passing" }] });
	expect(JSON.stringify(entry)).not.toContain('"Output"');
	expect(await list(`${base}/v1/health/service/web`)).toMatchObject([{ Checks: [{ Output: "o" }] }]);
});

it("/v1/internal/ui/catalog-overview counts instances by their own checks", async () => {
	const { base } = await agent();
	await register(base, "a", "web-1", ["passing"]);
	await register(base, "b", "web-2", ["warning", "critical"]);
	await nodeCheck(base, "a", "critical");
	expect(await list(`${base}${ui}/catalog-overview`)).toEqual({
		Nodes: [{ Total: 3, Passing: 2, Warning: 0, Critical: 1 }],
		Services: [{ Name: "web", Total: 2, Passing: 1, Warning: 0, Critical: 1 }],
		Checks: [
			{ Name: "alive", Total: 3, Passing: 1, Warning: 1, Critical: 1 },
			{ Name: "disk", Total: 1, Passing: 0, Warning: 0, Critical: 1 },
		],
	});
});
