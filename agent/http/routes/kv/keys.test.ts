import { afterEach, expect, it } from "vitest";
import { agent, closeAgents, put } from "../../testing/test-agent.ts";

afterEach(closeAgents);

async function start() {
	const { base, store } = await agent({ kvValueBytesMax: 1000 });
	store.setKvHistoryRules([{ prefix: "", revisionsMax: 10 }]);
	const response = async (asked: Promise<Response>) => {
		const response = await asked;
		const text = await response.text();
		return [response.status, response.headers.get("content-type") === "application/json" ? JSON.parse(text) : text];
	};
	return {
		get: (path: string) => response(fetch(base + path)),
		put: (path: string, body: unknown = "") => response(put(base + path, body)),
		remove: (path: string) => response(fetch(base + path, { method: "DELETE" })),
	};
}

it("lists, copies, deletes and restores keys, also those that do not fit into a path", async () => {
	const { get, put: send } = await start();
	const note = "?note=%20more%0A%20workers%20&author=anna";
	await send(`/v1/kv/${note}&key=a%2F%2Fb&flags=18446744073709551615`, "x");
	await send("/v1/kv/a/c", "long");
	expect(await get("/v1/kv/?raw&key=a%2F%2Fb")).toEqual([200, "x"]);
	expect(await get("/v1/kv-history/?key=a%2F%2Fb")).toMatchObject([
		200,
		[{ Key: "a//b", Author: "anna (unverified)", Note: "more workers" }],
	]);
	expect(await get("/v1/disco/keys/a/?limit=1")).toEqual([
		200,
		{ Entries: [{ Name: "a//", Count: 1 }], Next: "a//", Total: 2 },
	]);
	expect(await get("/v1/disco/keys/?search=LONG&values")).toMatchObject([200, { Entries: [{ Line: "long" }] }]);

	const copied = { New: ["b//b", "b/c"], Changed: [], Equal: [], Deleted: [] };
	const Preview = { ID: "4-2", Locked: [] };
	expect(await send("/v1/disco/kv-copy/a/?to=b/&dry")).toEqual([200, { Index: 0, ...copied, Preview }]);
	expect(await send("/v1/disco/kv-copy/a/?to=b/&preview=3-1")).toEqual([412, expect.stringContaining("have changed")]);
	expect(await send(`/v1/disco/kv-copy/a/?to=b/&preview=${Preview.ID}`)).toMatchObject([200, copied]);

	const [, deleted] = await send("/v1/disco/kv-delete", ["a/", "b/c"]);
	expect(deleted).toMatchObject({ Deleted: ["a//b", "a/c", "b/c"] });
	expect(await send(`/v1/disco/kv-undo?index=${deleted.Index}`)).toMatchObject([200, { New: deleted.Deleted }]);
	expect((await get("/v1/kv/?recurse"))[1]).toHaveLength(4);
});

it("lists and deletes only the keys below ?key=", async () => {
	const { get, put: send, remove } = await start();
	for (const key of ["a%2F%2Fb", "c"]) await send(`/v1/kv/?key=${key}`, "x");
	expect(await get("/v1/kv/?keys&key=a%2F%2F")).toEqual([200, ["a//b"]]);
	expect(await get("/v1/kv/?recurse&key=a%2F%2F")).toMatchObject([200, [{ Key: "a//b" }]]);
	expect(await remove("/v1/kv/?recurse&key=a%2F%2F")).toEqual([200, true]);
	expect(await get("/v1/kv/?keys")).toEqual([200, ["c"]]);
});

it("imports what the API and kv export print", async () => {
	const { get, put: send } = await start();
	await send("/v1/kv/a/b?flags=7", "x");
	const [, printed] = await get("/v1/kv/a/?recurse");
	expect(await send("/v1/disco/kv-import/copy/", printed)).toMatchObject([200, { New: ["copy/a/b"] }]);
	const exported = [{ key: "a/b", flags: 7, value: "eA==" }];
	expect(await send("/v1/disco/kv-import/copy/", exported)).toMatchObject([200, { Index: 0, Equal: ["copy/a/b"] }]);
	const other = [{ key: "a/b", flags: 8, value: "eA==" }];
	expect(await send("/v1/disco/kv-import/copy/", other)).toEqual([409, expect.stringContaining("copy/a/b")]);
	expect(await send("/v1/disco/kv-import/copy/?overwrite", other)).toMatchObject([200, { Changed: ["copy/a/b"] }]);
});

it.each<[number, string, unknown, RegExp]>([
	[400, "/v1/disco/kv-copy/a", "", /Missing query parameter \?to=/],
	[404, "/v1/disco/kv-copy/none?to=b", "", /key none does not exist/],
	[400, "/v1/disco/kv-copy/a?to=%09", "", /control characters/],
	[400, "/v1/disco/kv-import/", "hello", /not a list of keys/],
	[400, "/v1/disco/kv-import/", [{ key: "a\u0007" }], /control characters/],
	[413, "/v1/disco/kv-import/", [{ key: "a", value: Buffer.alloc(1001).toString("base64") }], /1001 bytes/],
	[400, "/v1/disco/kv-delete", { a: 1 }, /decode failed/],
	[400, "/v1/disco/kv-undo", "", /index/],
	[409, "/v1/disco/kv-undo?index=77", "", /no write at index 77 was found/],
	[400, "/v1/disco/kv-check", "", /json, yaml, hcl, toml/],
	[413, "/v1/disco/kv-check?as=yaml", "x".repeat(1001), /max size: 1000 bytes. Send less/],
	[400, `/v1/kv/a?note=${"x".repeat(501)}`, "", /at most 500/],
	[400, "/v1/kv/a?author=%1b%5b31m", "", /control characters/],
])("answers %i to %s", async (status, path, body, text) => {
	const { get, put: send } = await start();
	expect(await send(path, body)).toEqual([status, expect.stringMatching(text)]);
	expect(await get("/v1/kv/?recurse")).toEqual([404, ""]);
});

it("checks YAML up to a lower limit than the other formats", async () => {
	const { base } = await agent();
	const check = (syntax: string, length: number) =>
		fetch(`${base}/v1/disco/kv-check?as=${syntax}`, { method: "PUT", body: "#".repeat(length) });

	const responses = [await check("yaml", 65_536), await check("yaml", 65_537), await check("toml", 65_537)];
	expect(responses.map(({ status }) => status)).toEqual([200, 413, 200]);
});
