import { expect, test } from "vitest";
import { findNarrowedBackends } from "./narrowed-backends.ts";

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

	expect([...findNarrowedBackends(Object.keys(changes), before, after)]).toEqual(expected);
});
