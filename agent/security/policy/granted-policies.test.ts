import { describe, expect, it } from "vitest";
import { type Granted, grantedPolicies } from "./index.ts";

const granted: Granted = {
	policies: [
		{ name: "everywhere", rules: 'key "a" { policy = "read" }', datacenters: [] },
		{ name: "second", rules: 'key "b" { policy = "read" }', datacenters: ["dc2", "dc3"] },
	],
	serviceIdentities: [
		{ service: "web", datacenters: [] },
		{ service: "db", datacenters: ["dc2"] },
	],
	nodeIdentities: [
		{ node: "n1", datacenter: "dc1" },
		{ node: "n2", datacenter: "dc2" },
	],
	templatedPolicies: [
		{ template: "builtin/dns", name: "", datacenters: [] },
		{ template: "builtin/node", name: "n3", datacenters: ["dc1"] },
		{ template: "builtin/unknown", name: "", datacenters: [] },
	],
};

describe("grantedPolicies", () => {
	it.each([
		["dc1", ["everywhere", "service identity web", "node identity n1", "builtin/dns", "builtin/node n3"]],
		["dc2", ["everywhere", "second", "service identity web", "service identity db", "node identity n2", "builtin/dns"]],
	])("returns those that are valid in %s", (datacenter, names) => {
		expect(grantedPolicies(granted, datacenter).map(({ name }) => name)).toEqual(names);
	});
});
