import { afterEach, beforeEach, expect, it } from "vitest";
import type { SearchResults } from "../../../protocol/api/index.ts";
import { agent, closeAgents, put } from "../testing/test-agent.ts";

let base: string;

beforeEach(async () => {
	({ base } = await agent());
	const Service = { ID: "web-1", Service: "web", Port: 8080 };
	await put(`${base}/v1/catalog/register`, { Node: "n1", Address: "10.0.0.7", Service });
	const other = { ID: "web-2", Service: "web", Address: "fd00::7", Port: 80 };
	await put(`${base}/v1/catalog/register`, { Node: "n2", Address: "10.0.0.8", Service: other });
	await put(`${base}/v1/catalog/register`, { Node: "n2", Address: "10.0.0.8", Service: { Service: "old-web" } });
	await put(`${base}/v1/kv/app/web.json`, "{}");
	await put(`${base}/v1/session/create`, { Node: "n1", Name: "deploy web", NodeChecks: [] });
	await fetch(`${base}/v1/query`, {
		method: "POST",
		body: JSON.stringify({ Name: "webs", Service: { Service: "web" } }),
	});
});
afterEach(closeAgents);

async function search(text: string): Promise<Record<keyof SearchResults, readonly string[]>> {
	const response = await fetch(`${base}/v1/disco/search?q=${encodeURIComponent(text)}`);
	expect(response.status).toBe(200);
	const { Services, Nodes, Instances, Keys, Sessions, Queries } = (await response.json()) as SearchResults;
	return {
		Services: Services.map(({ Name, Status }) => `${Name} ${Status}`),
		Nodes: Nodes.map(({ Node }) => Node),
		Instances: Instances.map(({ ID, Node, Address }) => `${ID} ${Node} ${Address}`),
		Keys,
		Sessions: Sessions.map(({ Name, Node }) => `${Name} ${Node}`),
		Queries: Queries.map(({ Name }) => Name),
	};
}

it("finds things of all kinds by name", async () => {
	expect(await search(" WEB ")).toEqual({
		Services: ["web none", "old-web none"],
		Nodes: [],
		Instances: ["old-web n2 10.0.0.8"],
		Keys: ["app/web.json"],
		Sessions: ["deploy web n1"],
		Queries: ["webs"],
	});
});

it.each([
	["10.0.0.7", ["n1"], ["web-1 n1 10.0.0.7:8080"]],
	["10.0.0.7:8080", [], ["web-1 n1 10.0.0.7:8080"]],
	["[fd00::7]:80", [], ["web-2 n2 [fd00::7]:80"]],
	["web-2", [], ["web-2 n2 [fd00::7]:80"]],
	["10.0.0.7:9090", [], []],
	["web-1@n1", [], ["web-1 n1 10.0.0.7:8080"]],
	["web-1@n2", [], []],
	["10.0.0", ["n1", "n2"], ["web-1 n1 10.0.0.7:8080", "old-web n2 10.0.0.8"]],
	["none", [], []],
])("finds %s", async (text, Nodes, Instances) => {
	expect(await search(text)).toMatchObject({ Nodes, Instances });
});

it("finds a container whose name differs from that of its service", async () => {
	const Service = { ID: "host:shop-cart-1:80", Service: "basket", Port: 80 };
	await put(`${base}/v1/catalog/register`, { Node: "n1", Address: "10.0.0.7", Service });
	for (const text of ["shop-cart-1", "shop-cart-1@n1"])
		expect((await search(text)).Instances).toEqual(["host:shop-cart-1:80 n1 10.0.0.7:80"]);
});

it("does not wait for changes", async () => {
	expect((await fetch(`${base}/v1/disco/search?q=web&index=1000000&filter=%28`)).status).toBe(200);
});

it("refuses requests without a text", async () => {
	expect((await fetch(`${base}/v1/disco/search?q=+`)).status).toBe(400);
	expect((await fetch(`${base}/v1/disco/search?q=${"a".repeat(201)}`)).status).toBe(400);
});
