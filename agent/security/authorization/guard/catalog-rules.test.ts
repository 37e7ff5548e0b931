import { describe, expect, test } from "vitest";
import { catalogRules } from "./catalog-rules.ts";
import { healthRules } from "./health-rules.ts";
import { decide, neededBy, requesterWith, runStep, textFilters } from "./testing/rule-steps.ts";

const n1 = { node: "n1", id: "1", address: "10.0.0.1", datacenter: "dc1" };
const [web, db] = [
	{ id: "web-1", service: "web" },
	{ id: "db-1", service: "db" },
];
const checks = [
	{ node: "n1", checkId: "disk", serviceId: "", serviceName: "" },
	{ node: "n1", checkId: "web-alive", serviceId: "web-1", serviceName: "web" },
	{ node: "n1", checkId: "db-alive", serviceId: "db-1", serviceName: "db" },
];
const state = {
	catalogRecords: {
		node: (name: string) => ({ n1, tagged: { ...n1, meta: { a: "1" }, taggedAddresses: { wan: "x" } } })[name],
		service: (_: string, id: string) => [web, db].find((each) => each.id === id.toLowerCase()),
		check: (_: string, id?: string) =>
			[...checks, { checkId: "renamed", serviceId: "web-1", serviceName: "old" }].find(({ checkId }) => checkId === id),
	},
	nodeChecks: () => ({ value: checks }),
	*serviceInstances(name: string) {
		yield;
		return { value: [{ node: n1, service: name === "db" ? db : web }] };
	},
};
const deps = { state, filters: textFilters };
const [onNode, onWeb, onDb] = ["node:write:n1", "service:write:web", "service:write:db"];

describe("writes", () => {
	test.each<[string, object, string]>([
		["a service on an unchanged node", { service: web }, onWeb],
		["a new service", { service: { ...web, id: "web-2" } }, onWeb],
		["a new node", { node: "n2" }, "node:write:n2"],
		["another node ID", { id: "2" }, onNode],
		["another address", { address: "10.0.0.2" }, onNode],
		["another datacenter", { datacenter: "dc2" }, onNode],
		["other tagged addresses", { taggedAddresses: { wan: "x" } }, onNode],
		["other Meta", { meta: { a: "1" } }, onNode],
		["removed Meta", { node: "tagged", taggedAddresses: { wan: "x" } }, "node:write:tagged"],
		["removed tagged addresses", { node: "tagged", meta: { a: "1" } }, "node:write:tagged"],
		["changes that are skipped", { address: "10.0.0.2", skipNodeUpdate: true }, ""],
		["the ID of another service", { service: { ...web, id: "db-1" } }, `${onWeb} ${onDb}`],
		[
			"a service whose check still has its previous name",
			{ checks: [{ serviceId: "web-1", checkId: "renamed" }] },
			onWeb,
		],
		["its own check again", { checks: [{ serviceId: "web-1", checkId: "web-alive" }] }, onWeb],
		[
			"the ID of another service's check",
			{ checks: [{ serviceId: "web-1", checkId: "db-alive" }] },
			`${onWeb} ${onDb}`,
		],
		["any check's ID on its own node", { checks: [{ serviceId: "web-1", checkId: "db-alive" }] }, `${onWeb} ${onNode}`],
		["a node's check", { checks: [{ serviceId: "" }] }, onNode],
		["a new service with its check", { service: { ...web, id: "web-2" }, checks: [{ serviceId: "web-2" }] }, onWeb],
		["a check of another service", { service: web, checks: [{ serviceId: "db-1" }] }, `${onWeb} ${onDb}`],
	])("registering %s", (_, fields, grants) => {
		expect(neededBy(catalogRules.register, grants, [{ ...n1, checks: [], ...fields }], deps)).toBe(grants);
	});

	test.each<[object, string]>([
		[{}, onNode],
		[{ serviceId: "db-1" }, onNode],
		[{ serviceId: "db-1" }, onDb],
		[{ checkId: "db-alive" }, onDb],
		[{ checkId: "disk" }, onNode],
	])("deregistering %j is allowed by %s", (fields, grants) => {
		const request = { node: "n1", ...fields };
		expect(neededBy(catalogRules.deregister, grants, [request], deps)).toBe(grants);
		expect(decide(catalogRules.deregister, requesterWith(`${onWeb} service:write`, deps), request)).toBe(
			"PERMISSION_DENIED",
		);
	});

	test.each([
		["deregister", { serviceId: "unknown" }],
		["deregister", { serviceId: "WEB-1" }],
		["deregister", { checkId: "unknown" }],
		["register", { checks: [{ serviceId: "unknown" }] }],
	] as const)("%s with %j is refused, because its owner is unknown", (method, fields) => {
		expect(decide(catalogRules[method], requesterWith(onWeb, deps), { ...n1, ...fields })).toBe("CATALOG_ID_UNKNOWN");
	});
});

describe("reads", () => {
	const reader = (hasToken = true) => requesterWith("node:read:n1 service:read:web", deps, { hasToken });
	const instance = (node: string, service: object) => ({ node: { node }, service });
	const instances = [[instance("n1", web)], [instance("n1", db), instance("db-host", web)]];
	const checkLists = [checks.slice(0, 2), [checks[2], { ...checks[0], node: "db-host" }]];

	test.each<[string, object, unknown[][], string[]]>([
		["catalog.nodes", catalogRules.nodes, [[n1], [{ node: "db-host" }]], []],
		["catalog.services", catalogRules.services, [[["web"]], [["db"]]], []],
		["catalog.service", catalogRules.service, instances, ["web"]],
		["health.service", healthRules.service, instances, ["web"]],
		["health.byAddress", healthRules.byAddress, instances, ["10.0.0.1"]],
		["health.node", healthRules.node, checkLists, ["n1"]],
		["health.checks", healthRules.checks, checkLists, ["web"]],
		["health.state", healthRules.state, checkLists, ["any"]],
	])("%s hides what the token may not read, and says so if the filter matches it", async (_, rule, lists, args) => {
		const [value = [], hidden = []] = lists;
		const shown = (all: unknown[], options = {}, by = reader()) =>
			runStep(rule, "redact", by, { value: all }, ...args, options);
		const all = [...hidden, ...value];

		expect(await shown(value)).toEqual({ value });
		expect(await shown(all)).toEqual({ value, filteredByAcls: true });
		expect(await shown(all, {}, reader(false))).toEqual({ value });
		expect(await shown(all, { filter: "db" })).toEqual({ value, filteredByAcls: true });
		expect(await shown(all, { filter: "nothing" })).toEqual({ value });
	});

	test.each([
		["n1", [web], undefined, { value: { node: n1, services: [web] } }],
		["n1", [web, db], undefined, { value: { node: n1, services: [web] }, filteredByAcls: true }],
		["n1", [web, db], "db", { value: { node: n1, services: [web] }, filteredByAcls: true }],
		["n1", [web, db], "web", { value: { node: n1, services: [web] } }],
		["n2", [web], undefined, { filteredByAcls: true }],
		["n2", [web], "web", { filteredByAcls: true }],
	])("the node %s with %j and the filter %s", async (node, services, filter, expected) => {
		const value = { node: { ...n1, node }, services };
		expect(await runStep(catalogRules.node, "redact", reader(), { value }, node, { filter })).toEqual(expected);
	});

	test("a filter that matches only readable services hides nothing", async () => {
		const shown = await runStep(
			catalogRules.services,
			"redact",
			reader(),
			{ value: [["db"], ["web"]] },
			{ filter: "web" },
		);
		expect(shown).toEqual({ value: [["web"]] });
	});

	test("a missing result stays missing", () => {
		expect(runStep(catalogRules.node, "redact", reader(), { index: 7 }, "n2", {})).toEqual({ index: 7 });
	});
});
