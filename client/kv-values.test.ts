import { expect, it } from "vitest";
import { addressOf, type CatalogServiceEntry, type KvPair, type KvPutOptions, type ServiceEntry } from "./index.ts";
import type { KvClient } from "./kv.ts";
import { withValueHelpers } from "./kv-values.ts";

/**
 * Creates a store with one key. Before each of our first writes, another program writes the next value from `others`.
 */
function store(text: string | undefined, others: string[] = []) {
	let index = text === undefined ? 0 : 7;
	let value = text;
	const puts: (KvPutOptions | undefined)[] = [];
	const pair = () =>
		value === undefined
			? undefined
			: ({ Key: "k", Flags: 3, ModifyIndex: index, Value: Buffer.from(value).toString("base64") } as KvPair);

	const kv = {
		get: async () => ({ value: pair(), index, knownLeader: true, lastContactMs: 0 }),
		put: async (_: string, next: string, options?: KvPutOptions) => {
			puts.push(options);
			const other = others.shift();
			if (other !== undefined) [value, index] = [other, index + 1];
			if (options?.cas !== index) return false;
			[value, index] = [next, index + 1];
			return true;
		},
	} as unknown as KvClient;

	return { kv: withValueHelpers(kv), puts, text: () => value };
}

it("an update keeps the changes of others and the key's flags", async () => {
	const { kv, puts, text } = store("1", ["5", "6"]);
	expect(await kv.update("k", (value) => String(Number(value) + 1))).toBe(true);
	expect(text()).toBe("7");
	expect(puts).toEqual([
		{ cas: 7, flags: 3 },
		{ cas: 8, flags: 3 },
		{ cas: 9, flags: 3 },
	]);
});

it("an update creates a key, or writes nothing", async () => {
	const { kv, puts, text } = store(undefined);
	expect(await kv.update("k", (value) => value)).toBe(false);
	expect(puts).toEqual([]);
	expect(await kv.update("k", async (value = "new") => value)).toBe(true);
	expect([text(), puts]).toEqual(["new", [{ cas: 0 }]]);
});

it("an update fails if others are always faster", async () => {
	const { kv } = store("1", Array.from({ length: 200 }, String));
	await expect(kv.update("k", () => "x")).rejects.toMatchObject({ code: "KV_BUSY", retryable: true });
});

it("reads JSON", async () => {
	expect((await store('{"a":1}').kv.getJson<{ a: number }>("k")).value?.a).toBe(1);
	expect((await store(undefined).kv.getJson("k")).value).toBeUndefined();
	await expect(store("{").kv.getJson("k")).rejects.toMatchObject({ code: "KV_VALUE_INVALID" });
});

it.each([
	["10.0.0.1", "10.0.0.2", 80, "10.0.0.1:80"],
	["", "10.0.0.2", 80, "10.0.0.2:80"],
	["", "fd00::1", 80, "[fd00::1]:80"],
	["db.example", "", 0, "db.example"],
])("address %j at node %j, port %i: %s", (own, node, port, expected) => {
	const health = { Service: { Address: own, Port: port }, Node: { Address: node }, Checks: [] };
	const catalog = { ServiceAddress: own, ServicePort: port, Address: node };
	expect(addressOf(health as unknown as ServiceEntry)).toBe(expected);
	expect(addressOf(catalog as CatalogServiceEntry)).toBe(expected);
});
