import { expect, onTestFinished, test, vi } from "vitest";
import { nodeClock } from "../../../../lib/node/index.ts";
import {
	checkContent,
	read,
	registration,
	serviceContent,
	startServer,
	write,
} from "../../../datacenter/testing/test-server.ts";
import { nodeDigests } from "../../../endpoints/index.ts";
import { internalRules } from "./internal-rules.ts";
import { neededBy, requesterWith, runStep, textFilters } from "./testing/rule-steps.ts";

const reader = () => requesterWith("node:read:n1 service:read:web", { filters: textFilters });
const shown = (method: keyof typeof internalRules, value: unknown, filter?: string) =>
	runStep(internalRules[method], "redact", reader(), { value }, { filter });

const instance = (node: string, service: string) => ({ node: { node }, service: { service } });
const info = (node: string, services: string[], checked = services) => ({
	node: { node },
	services: services.map((service) => ({ service })),
	checks: checked.map((serviceName) => ({ node, serviceName })),
});
const [web, n1] = [instance("n1", "web"), info("n1", ["web"])];

test.each([
	["serviceDump", [[web]], [[instance("n1", "db")], [instance("db-host", "web"), web]]],
	["nodeDump", [n1], [info("db-host", ["web"]), n1]],
	["nodeDump", [n1], [info("n1", ["db", "web"], ["web"])]],
	["nodeDump", [n1], [info("n1", ["web"], ["db", "web"])]],
] as const)(
	"%s hides what the token may not read, and says so if the filter matches it",
	async (method, value, all) => {
		expect(await shown(method, value)).toEqual({ value });
		expect(await shown(method, all)).toEqual({ value, filteredByAcls: true });
		expect(await shown(method, all, "db")).toEqual({ value, filteredByAcls: true });
		expect(await shown(method, all, "nothing")).toEqual({ value });
	},
);

test.each([
	["nodeInfo", n1, { value: n1 }],
	["nodeInfo", info("n1", ["db", "web"]), { value: n1, filteredByAcls: true }],
	["nodeInfo", info("n2", ["web"]), { filteredByAcls: true }],
	["nodeInfo", undefined, {}],
	["serviceChanges", { Services: [{ Service: "db" }] }, { value: { Services: [] }, filteredByAcls: true }],
	["serviceChanges", { Services: [{ Service: "web" }] }, { value: { Services: [{ Service: "web" }] } }],
	["serviceChanges", undefined, {}],
] as const)("%s of %j", async (method, value, expected) => {
	expect(await shown(method, value)).toEqual(expected);
});

test("what one token may see of a node is not shown to another", async () => {
	expect(await shown("nodeInfo", n1)).toEqual({ value: n1 });
	expect(await runStep(internalRules.nodeInfo, "redact", requesterWith(""), { value: n1 })).toEqual({
		filteredByAcls: true,
	});
});

test("the readable part of a node is computed once for the same permissions", () => {
	const [by, value] = [reader(), info("n1", ["db", "web"])];
	const view = () => (runStep(internalRules.nodeInfo, "redact", by, { value }) as { value: unknown }).value;
	expect(view()).toBe(view());
});

test("a short dump is filtered immediately, and a long one waits for all of its time slices", async () => {
	const db = instance("n1", "db");
	expect(shown("serviceDump", [[db, web]])).toEqual({ value: [[web]], filteredByAcls: true });

	// Each time slice ends after its first step.
	let nowMs = 0;
	const clock = vi.spyOn(nodeClock, "monotonicMs").mockImplementation(() => (nowMs += 10));
	onTestFinished(() => clock.mockRestore());
	const long = [...Array.from({ length: 5_000 }, () => db), web];
	expect(await shown("serviceDump", [long, [web, web]])).toEqual({ value: [[web], [web, web]], filteredByAcls: true });
});

test("a summary without a time of change gets none when it is recomputed", async () => {
	const [all, readable] = [info("n1", ["db", "web"], []), info("n1", ["web"], [])];
	const value = await nodeDigests.all([readable as never]);
	expect(await shown("nodeSummaries", await nodeDigests.all([all as never]))).toEqual({ value, filteredByAcls: true });
});

test("the overview needs operator:read", () => {
	expect(neededBy(internalRules.catalogOverview, "operator:read")).toBe("operator:read");
});

test.each(["serviceSummaries", "nodeSummaries"] as const)("%s count only what the token may read", async (method) => {
	const { endpoints } = await startServer();
	const register = (node: string, name: string) => {
		const checks = [checkContent(name, { serviceId: name })];
		return endpoints.catalog.register(registration(node, { service: serviceContent(name), checks }), write);
	};

	await register("n1", "web");
	const { value } = await endpoints.internal[method](read);
	expect(await shown(method, value)).toEqual({ value });

	await register("n1", "db");
	await register("n2", "web");
	const all = (await endpoints.internal[method](read)).value;
	const expected = value.map((summary) => ({ ...summary, ChangedAt: expect.any(String) }));
	expect(await shown(method, all)).toEqual({ value: expected, filteredByAcls: true });
});
