// The rules of `tool-rules.ts` and `timeline-rules.ts` without a server.
import { expect, test } from "vitest";
import { deploymentKey } from "../../../../protocol/catalog/deployments.ts";
import { routeKeys } from "../../../../protocol/routes/index.ts";
import { neededBy, neededOf, requesterWith, runStep } from "./testing/rule-steps.ts";
import { timelineRules } from "./timeline-rules.ts";
import { toolRules } from "./tool-rules.ts";

const state = {
	enrollment: { admissions: () => [{ accessorIds: ["machine"] }] },
	*allServices() {
		yield;
		return { value: [[], [{ service: { service: "db" } }], [{ service: { service: "web" } }]] };
	},
};

test.each([
	["report", "n1", "node:write:n1"],
	["consumers", { Kind: "service", Name: "a" }, "service:read:a"],
	["consumers", { Kind: "node", Name: "a" }, "node:read:a"],
	["consumers", { Kind: "prefix", Name: "a" }, "key:read:a"],
	["traces", { service: "web" }, "service:read:web"],
	["traces", {}, "service:read"],
	["balancerTurn", {}, `key:write:${routeKeys.state}`],
	["requests", {}, "service:read:web"],
	["traffic", {}, "service:read"],
] as const)("%s of %j needs %s", (method, argument, grants) => {
	expect(neededBy(toolRules[method], grants, [argument], { state })).toBe(grants);
});

const consumer = { Node: "n1", Host: "n1", Address: "10.0.0.1", Service: "", Request: "/v1/health/service/b" };
const tool = { Node: "n1", Files: [] };
const log = { Requests: [], Balancers: [], Silent: [] };
const traffic = (route: object) => ({
	Balancers: [
		{ Node: "n1", Routes: [] },
		{ Node: "n1", Routes: [{ Service: "web", ...route }] },
	],
	Silent: [],
});
const onNodes = "node:read:n1 node:read:n2";
const webOnNodes = `service:read:web ${onNodes}`;

// Each row has the smallest set of permissions with which the result stays whole.
test.each<[keyof typeof toolRules, unknown, string, isMarked?: boolean]>([
	["consumers", [consumer], "node:read:n1"],
	["consumers", [{ ...consumer, Request: "/v1/kv/app/" }], "node:read:n1"],
	["consumers", [{ ...consumer, Request: "/v1/kv/other" }], "node:read:n1 key:read:other"],
	["consumers", [consumer, { ...consumer, Service: "web" }], "node:read:n1 service:read:web"],
	["consumers", [{ ...consumer, Host: "n2" }], onNodes],
	["consumers", [{ ...consumer, Host: "10.0.0.1" }], "node:read:n1"],
	["traces", [{ Node: "n1", Service: "web", Steps: [{ Name: "raft", Node: "s1" }] }], "node:read:n1 service:read:web"],
	[
		"traces",
		[[], [{ Node: "n2" }]].map((Steps) => ({ Node: "n1", Service: "web", Steps })),
		"node:read:n1 service:read:web agent:read:n2",
	],
	["requests", { ...log, Requests: [{ Service: "web", Node: "n1", Instance: "a@b@n2" }] }, webOnNodes, false],
	[
		"requests",
		{ ...log, Balancers: [{ Node: "n1", TrustedProxies: ["x"] }], Silent: ["n2"] },
		`${onNodes} key:write:${routeKeys.bans}`,
		false,
	],
	["traffic", traffic({ Instances: [{ Node: "n1" }, { Node: "n2" }] }), webOnNodes, false],
	["traffic", traffic({ History: { Instances: [{ Name: "a@n2" }], Marks: [] } }), webOnNodes, false],
	["traffic", traffic({ History: { Instances: [], Marks: [{ Instance: "a@b@n2" }] } }), webOnNodes, false],
	["traffic", { Balancers: [], Silent: ["n1"] }, "node:read:n1", false],
	[
		"list",
		[tool, { ...tool, Routes: [{ Service: "web", Instances: [{ Node: "n1" }, { Node: "n2" }] }] }],
		`agent:read:n1 ${webOnNodes}`,
	],
	[
		"list",
		[{ ...tool, Containers: [{ Project: "a" }] }],
		`agent:read:n1 key:read:${deploymentKey("a", "lock")}`,
		false,
	],
])("%s shows %j only with %s", (method, value, grants, isMarked = true) => {
	const shown = (some: string) =>
		runStep(toolRules[method], "redact", requesterWith(some, { state }), { value }, { Name: "app/a" }) as {
			value: unknown;
		};

	expect(shown(grants)).toEqual({ value });
	expect(neededOf(grants, (some) => JSON.stringify(shown(some).value) === JSON.stringify(value))).toBe(grants);
	if (isMarked)
		for (const grant of grants.split(" "))
			expect(shown(grants.replace(grant, ""))).toHaveProperty("filteredByAcls", true);
});

test.each([
	["requests", { ...log, Requests: [{ Service: "db" }] }],
	["traffic", traffic({})],
] as const)("%s says that a service is hidden", (method, value) => {
	expect(runStep(toolRules[method], "redact", requesterWith(""), { value })).toHaveProperty("filteredByAcls", true);
});

test.each([
	["consumers", { ...consumer, Service: "db", Host: "n2" }, { Service: "", Host: "10.0.0.1" }],
	["traces", { Node: "n1", Service: "web", Steps: [{ Node: "n2" }] }, { Steps: [] }],
	["list", { ...tool, Routes: [{ Service: "db" }] }, { Routes: [] }],
	["list", { ...tool, Containers: [{ Project: "a" }] }, { Containers: [] }],
] as const)("%s keeps the rest of %j", (method, item, hidden) => {
	const by = requesterWith("node:read:n1 agent:read:n1 service:read:web", { state });
	const shown = runStep(toolRules[method], "redact", by, { value: [item] }, { Name: "a" });
	expect(shown).toHaveProperty("value", [{ ...item, ...hidden }]);
});

test("a machine's token sees the states of files, and nothing else of them", () => {
	const by = requesterWith("node:read", { state }, { accessorId: "machine" });
	const value = [{ ...tool, Files: [{ State: "ok", Name: "secret", Diff: "secret" }] }];
	const shown = runStep(toolRules.list, "redact", by, { value });
	expect(shown).toMatchObject({ value: [{ Files: [{ State: "ok", Uses: [], WaitsFor: [] }] }] });
	expect(JSON.stringify(shown)).not.toContain("secret");
});

test.each([
	[{ kind: "leader" }, undefined, ""],
	[{ kind: "key", key: "a*/*" }, undefined, "key:read:a*/"],
	[{ kind: "lock", key: "a" }, undefined, "key:read:a"],
	[{ kind: "session", node: "n1" }, undefined, "session:read:n1"],
	[{ kind: "node", node: "n1" }, undefined, "node:read:n1"],
	[{ kind: "check", node: "n1", serviceName: "web" }, undefined, "node:read:n1 service:read:web"],
	[{ kind: "node", node: "n1" }, "web", "node:read:n1 service:read:web"],
])("the timeline shows %j, in a query for the service %s, only with %j", async (change, service, grants) => {
	const changes = async (_: unknown, { mayRead }: { mayRead: (each: unknown) => boolean }) => ({
		value: [change].filter(mayRead),
	});
	const shown = (some: string) => runStep(timelineRules.changes, "wrap", requesterWith(some), changes, { service }, {});

	expect(await shown(grants)).toEqual({ value: [change] });
	for (const grant of grants.split(" ").filter(Boolean))
		expect(await shown(grants.replace(grant, ""))).toEqual({ value: [], filteredByAcls: true });
});

test("a query for a hidden service still has the changes of readable services", async () => {
	const value = [{ kind: "service", node: "n1", serviceName: "web" }];
	const changes = async (_: unknown, { mayRead }: { mayRead: (each: unknown) => boolean }) => ({
		value: value.filter(mayRead),
	});
	const by = requesterWith("node:read:n1 service:read:web");
	expect(await runStep(timelineRules.changes, "wrap", by, changes, { service: "db" }, {})).toEqual({
		value,
		filteredByAcls: true,
	});
});
