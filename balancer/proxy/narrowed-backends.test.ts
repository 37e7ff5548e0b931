import { expect, test } from "vitest";
import { AddressChanges } from "./narrowed-backends.ts";

const before = new Map([
	["http://shop.test/", "route_1"],
	["https://*.apps.test/", "route_2"],
	["tcp://:5432/", "route_3"],
	["http://api.internal/", "route_4"],
	["caller://10.0.0.2/", "known"],
	["call://10.0.0.2/6379/", "route_5"],
]);

test.each<[string, Record<string, string | undefined>, string[]]>([
	["a new path", { "http://shop.test/a/b/": "unavailable" }, ["route_1"]],
	["a new exact path", { "http://shop.test/a/?": "route_9" }, ["route_1"]],
	["a host below a wildcard", { "https://one.apps.test/admin/": "route_9" }, ["route_2"]],
	["a removed route", { "tcp://:5432/": undefined }, ["route_3"]],
	["a caller's own route", { "call://10.0.0.2/http://api.internal/": "route_9" }, ["route_4"]],
	["an excluded caller", { "call://10.0.0.2/6379/": undefined }, ["route_5"]],
	["a stopped caller", { "call://10.0.0.2/6379/": undefined, "caller://10.0.0.2/": undefined }, []],
	["a caller's copy of an open route", { "call://10.0.0.2/http://api.internal/": "route_4" }, []],
	["another host", { "http://shop.test.example/": "route_9", "https://a.b.apps.test/": "route_8" }, []],
	["a challenge", { "http://shop.test/.well-known/acme-challenge/": "acme:x" }, []],
	["a flag", { "guarded://shop.test/": "guarded", "hold://route_1/": "held" }, []],
])("finds the backends that lose an address through %s", (_, changes, expected) => {
	const after = new Map(before);
	for (const [key, value] of Object.entries(changes)) {
		if (value === undefined) after.delete(key);
		else after.set(key, value);
	}

	expect([...new AddressChanges().findNarrowedBackends(Object.keys(changes), before, after, [])]).toEqual(expected);
});

const shop = "http://shop.test/";

test.each<[string, Record<string, string>, string[]]>([
	["the same instance returns", { [shop]: "route_1" }, []],
	["it returns with other rules", { [shop]: "unavailable" }, ["route_1"]],
	["it returns with a new path", { [shop]: "route_1", [`${shop}admin/`]: "unavailable" }, ["route_1"]],
	["the route is removed", {}, ["route_1"]],
])("a route that has outlasted its hold time keeps its address until %s", (_, entries, expected) => {
	const changes = new AddressChanges();
	const [served, rejected] = [new Map([[shop, "route_1"]]), new Map([[shop, "unavailable"]])];
	const vacant = [{ key: shop, isAvailable: false }];
	expect([...changes.findNarrowedBackends([shop], served, rejected, vacant)]).toEqual([]);
	expect([...changes.findNarrowedBackends([], rejected, rejected, vacant)]).toEqual([]);

	const after = new Map(Object.entries(entries));
	const keys = [...after.keys(), shop].filter((key) => after.get(key) !== rejected.get(key));
	const routes = [...after.keys()].map((key) => ({ key, isAvailable: true }));
	expect([...changes.findNarrowedBackends(keys, rejected, after, routes)]).toEqual(expected);
});
