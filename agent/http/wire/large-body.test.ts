import { afterEach, expect, it } from "vitest";
import { agent, closeAgents, list, put } from "../testing/test-agent.ts";

afterEach(closeAgents);

const padding = " ".repeat(300_000);

it("reads a large body like a small one, also with characters at the ends of its pieces, and in UTF-16", async () => {
	const { base } = await agent();
	const Notes = "é😀".repeat(100_000);
	const text = (Node: string) => JSON.stringify({ Node, Address: "10.0.0.1", Check: { Name: "c", Notes } });
	const bodies = { a: text("a"), b: Buffer.from(`\ufeff${text("b")}`, "utf16le") };
	for (const [node, body] of Object.entries(bodies)) {
		expect(await (await fetch(`${base}/v1/catalog/register`, { method: "PUT", body })).text()).toContain("true");
		expect((await list(`${base}/v1/health/node/${node}`))[0]?.["Notes"] === Notes).toBe(true);
	}
});

it.each([
	["catalog/register", '{"Node": x}'],
	["catalog/register", ""],
	["txn", "[1"],
	["txn", "null"],
	["agent/service/register", '{"Name": 5}'],
	["disco/kv-import/", '[{"key": "a", "value": "not base64"}]'],
])("answers a large body for %s like the same small one: %s", async (path, text) => {
	const { base } = await agent();
	const response = async (body: string) => {
		const response = await put(`${base}/v1/${path}`, body);
		return [response.status, await response.text()];
	};
	const small = await response(text);
	expect(small[0]).toBe(text === "null" ? 200 : 400);
	expect(await response(padding + text)).toEqual(small);
});

it.each([
	[{ Checks: Array(8_193).fill({ Name: "c" }) }, "too many checks in one registration (8193); send at most 8192"],
	[{ NodeMeta: { ...Array(65_537).fill("") } }, "more than 65536 members in one object"],
])("refuses a registration that would block the agent (%#)", async (fields, message) => {
	const { base } = await agent();
	const response = await put(`${base}/v1/catalog/register`, { Node: "a", Address: "b", ...fields });
	expect([response.status, await response.text()]).toEqual([400, expect.stringContaining(message)]);
});

it("accepts a node with 3,000 checks and 5,000 tagged addresses", async () => {
	const { base } = await agent();
	const Checks = Array.from({ length: 3_000 }, (_, at) => ({ CheckID: `port-${at}`, Name: "port" }));
	const TaggedAddresses = { ...Array(5_000).fill("10.0.0.1") };
	const response = await put(`${base}/v1/catalog/register`, { Node: "a", Address: "b", Checks, TaggedAddresses });
	expect([response.status, await response.text()]).toEqual([200, expect.stringContaining("true")]);
	expect(await (await fetch(`${base}/v1/health/node/a`)).json()).toHaveLength(3_000);
});

it("parses bodies that arrive together, also after invalid ones", async () => {
	const { base } = await agent();
	const bodies = Array.from({ length: 8 }, (_, at) => (at % 2 === 0 ? "x" : `{"Node": "n${at}", "Address": "a"}`));
	const responses = await Promise.all(bodies.map((body) => put(`${base}/v1/catalog/register`, padding + body)));
	expect(responses.map(({ status }) => status)).toEqual([400, 200, 400, 200, 400, 200, 400, 200]);
});
