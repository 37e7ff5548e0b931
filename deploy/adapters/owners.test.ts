import { expect, it } from "vitest";
import type { Client } from "../../client/index.ts";
import { routeKeys } from "../../protocol/routes/index.ts";
import { removeUnpinnedRoute } from "./owners.ts";

const site = { Service: "web", Address: "https://shop.example.com" };
const database = { Service: "db", Address: "tcp://db.internal:5432", Project: "shop" };
const cache = { Service: "cache", Address: "tcp://cache.internal:6379", Project: "shop" };

const pairs = Object.entries({
	"blog.example.com": { ...site, Address: "https://blog.example.com" },
	"shop.example.com": site,
	"db.internal@shop:5432": { ...database, Primary: { Node: "m1", Name: "shop-db-1" } },
	"cache.internal@blog:6379": { ...cache, Project: "blog" },
	"cache.internal@shop:6379": cache,
}).map(([place, owner], at) => ({
	Key: routeKeys.owners + place,
	Value: btoa(JSON.stringify(owner)),
	ModifyIndex: 10 + at,
}));

it.each([
	["removes its own route, unless the record has changed", site, [["shop.example.com", { cas: 11 }]]],
	["removes an internal name only in its own project", cache, [["cache.internal@shop:6379", { cas: 14 }]]],
	["keeps a name that is pinned to a database", database, []],
	["keeps an address that another service owns", { ...site, Service: "api" }, []],
	["removes nothing for an address without a record", { ...site, Address: "https://new.example.com" }, []],
])("a deployment %s", async (_, route, expected) => {
	const deleted: unknown[] = [];
	const kv = {
		list: async () => ({ value: pairs }),
		delete: async (key: string, options: object) => deleted.push([key.replace(routeKeys.owners, ""), options]),
	};

	await removeUnpinnedRoute({ kv } as unknown as Client, route);
	expect(deleted).toEqual(expected);
});
