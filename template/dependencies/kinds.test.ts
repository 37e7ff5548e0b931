import { expect, it } from "vitest";
import {
	connectDependency,
	dependencyKinds,
	fileDependency,
	keyDependency,
	namedServiceDependency,
	nodeDependency,
	optionalKeyDependency,
	safeKeyListDependency,
	serviceDependency,
} from "./index.ts";
import { nomadServiceDependency } from "./nomad.ts";

it.each([
	[keyDependency("app/web.json"), { Kind: "key", Name: "app/web.json" }],
	[optionalKeyDependency("app/(old)"), { Kind: "key", Name: "app/(old)" }],
	[safeKeyListDependency("app/", "children"), { Kind: "prefix", Name: "app/" }],
	[keyDependency("app@dc2"), undefined],
	[nodeDependency("n1"), { Kind: "node", Name: "n1" }],
	[nodeDependency(""), undefined],
	[serviceDependency("web"), { Kind: "service", Name: "web" }],
	[serviceDependency("v2.web~_agent|any"), { Kind: "service", Name: "web", Tag: "v2", Statuses: "any" }],
	[
		namedServiceDependency("passing,warning|shop.api"),
		{ Kind: "service", Name: "shop.api", Statuses: "passing,warning" },
	],
	[serviceDependency("web@dc2"), undefined],
	[fileDependency("/etc/a"), undefined],
])("knows what $id reads", ({ id, kind, use }, expected) => {
	expect(use).toEqual(expected);
	expect(id.split("(")[0]).toBe(kind);
});

it("counts the instances of a mesh and of Nomad as instances", () => {
	for (const { kind } of [connectDependency("web"), nomadServiceDependency("web", undefined)])
		expect(dependencyKinds[kind].followsInstances).toBe(true);
});
