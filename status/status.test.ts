import { readFileSync } from "node:fs";
import { expect, it } from "vitest";
import {
	type BriefServiceSummary,
	type MergedRoute,
	problemCodes,
	type Tool,
	toolProblemCodes,
} from "../protocol/api/index.ts";
import type { Facts } from "./facts.ts";
import { buildStatus } from "./status.ts";
import { healthy, server, serverMember } from "./testing/facts.ts";

const nowMs = Date.UTC(2026, 0, 1);
const judged = (change: Partial<Facts>) => buildStatus({ ...healthy, ...change }, nowMs);

const service = (Name: string, change: Partial<BriefServiceSummary> = {}) =>
	({
		...{ Name, Status: "passing", Reason: "", InstanceCount: 2 },
		...{ InstancesCritical: 0, InstancesWarning: 0, InstancesMaintenance: 0, ...change },
	}) as BriefServiceSummary;
const routed = { summaries: [service("shop", { HasRoutes: true })] };
const tool = (change: Partial<Tool> = {}) =>
	({
		Name: "disco-template",
		Host: "edge",
		StartedAt: "2025-01-01",
		Ready: true,
		Summary: "",
		Files: [],
		...change,
	}) as Tool;
const balancer = (change: Partial<Tool> = {}) => {
	const tools = [tool({ Routes: [], ...change })];
	return { tools, balancers: tools };
};
const route = (change: Partial<MergedRoute> = {}) => ({
	...routed,
	...balancer(),
	routes: [
		{
			Address: "shop.test",
			Service: "Shop",
			State: "ok",
			Ready: 1,
			Total: 1,
			Problems: [],
			Instances: [],
			...change,
		} as MergedRoute,
	],
});
const nextTo = (State: MergedRoute["State"], Cause: "reserved" | "taken") => ({
	...route(),
	routes: [...route({ State }).routes, ...route({ Service: "green", State: "refused", Ready: 0, Cause }).routes],
});
const certificate = (Source: "file" | "acme") => route({ Certificate: { Source, NotAfter: "2026-01-04" } });
const justStarted = new Date(nowMs - 1_000).toISOString();

it.each<[string, Partial<Facts>, string, readonly string[]]>([
	["a route that works", route(), "ok", []],
	["a route with warnings", route({ Warnings: ["a label has no effect"] }), "ok", []],
	["a dead route of a healthy service", route({ State: "down", Ready: 0 }), "failure", ["route-down"]],
	["a refused route", route({ State: "refused", Ready: 0 }), "failure", ["route-refused"]],
	["a version that waits for a reservation", nextTo("ok", "reserved"), "warning", ["route-degraded"]],
	["a reservation for a dead service", nextTo("down", "reserved"), "failure", ["route-down", "route-refused"]],
	["an address that another service has taken", nextTo("ok", "taken"), "failure", ["route-refused"]],
	["a route that lacks an instance", route({ State: "degraded", Total: 2 }), "warning", ["route-degraded"]],
	["a route whose certificate file expires", certificate("file"), "warning", ["certificate-expires"]],
	["a short-lived certificate that the balancer renews", certificate("acme"), "ok", []],
	["routes without a balancer", routed, "failure", ["balancer-missing"]],
	["routes without a balancer after a start", { ...routed, startedAgoMs: 8_000 }, "unknown", ["starting"]],
	["routes that a balancer lacks", { ...routed, ...balancer() }, "unknown", ["route-missing"]],
	["routes that a balancer has left out", { ...routed, ...balancer({ RoutesLeftOut: 1 }) }, "ok", []],
	["hidden balancers", { ...routed, knowsAllTools: false, isFiltered: true }, "unknown", ["token-limited"]],
	["a balancer that is not ready", balancer({ Ready: false }), "failure", ["balancer-not-ready"]],
	["a balancer that starts", balancer({ Ready: false, StartedAt: justStarted }), "unknown", ["starting"]],
	[
		"routes whose HAProxy is just starting",
		{
			...route({ State: "down", Cause: "not-loaded" }),
			...balancer({ StartedAt: justStarted, Problems: [{ Code: "balancer-down", Text: "" }] }),
		},
		"failure",
		["balancer-down"],
	],
	["a code of a newer balancer", balancer({ Problems: [{ Code: "new", Text: "" }] }), "failure", ["balancer-problem"]],
	[
		"a tool that uses a code of the agent",
		{ tools: [tool({ Problems: [{ Code: "starting", Text: "" }] })] },
		"failure",
		["tool-problem"],
	],
	["a file that failed", { tools: [tool({ Files: [{ State: "failed" }] as never })] }, "warning", ["tool-not-ready"]],
	["an agent that has just started", { startedAgoMs: 500 }, "unknown", ["starting"]],
	["the first election", { startedAgoMs: 5_000, leader: "" }, "unknown", ["starting"]],
	["an election that does not end", { leader: "" }, "failure", ["no-leader"]],
	[
		"a start without a majority",
		{
			startedAgoMs: 0,
			leader: "",
			members: [serverMember("n1")],
			servers: [server("n1"), server("n2", { isAlive: false })],
		},
		"failure",
		["no-leader"],
	],
	["another datacenter", { isRemote: true, node: "" }, "unknown", ["datacenter-remote"]],
])("judges %s", (_, change, status, codes) => {
	const { Status, Problems } = judged(change);
	expect([Status, Problems.map(({ Code }) => Code)]).toEqual([status, codes]);
});

it.each(toolProblemCodes)("passes on %s of a tool, even while it starts", (Code) => {
	const { Problems } = judged(balancer({ StartedAt: justStarted, Problems: [{ Code, Text: "why", Advice: "do" }] }));
	expect(Problems).toMatchObject([
		{
			Code,
			Subject: { Kind: "tool", Name: "disco-template on edge" },
			Text: "the balancer on edge: why",
			Advice: "do",
		},
	]);
});

it("names the file of a tool only if its machine has another tool of that kind", () => {
	const writing = (Destination: string, State: string) => tool({ Files: [{ Destination, State }] as never });
	const [failed, other] = [writing("nginx.conf", "failed"), writing("haproxy.cfg", "rendered")];
	expect(judged({ tools: [failed] }).Problems[0]?.Text).not.toContain("nginx.conf");
	expect(judged({ tools: [failed, other] }).Problems[0]?.Text).toContain("(nginx.conf) is not ready");
});

it("says in the headline that a site hangs", () => {
	const { Headline, Problems } = judged(route({ State: "degraded", Cause: "requests-failing", IsHanging: true }));
	expect([Headline, Problems]).toMatchObject(["A site hangs", [{ Code: "route-degraded", IsHanging: true }]]);
});

it("takes its level from the problems that it shows", () => {
	const check = { Node: "n1", CheckID: "http", Name: "", Status: "critical", Notes: "", Output: "" } as const;
	const unhealthy = [{ ...check, ServiceID: "shop-1", ServiceName: "shop" }];
	const status = (InstancesCritical: number) =>
		judged({ unhealthy, summaries: [service("shop", { InstancesCritical })] }).Status;

	expect([status(1), status(2)]).toEqual(["warning", "failure"]);
	// The summary is older than the check, so the check is shown.
	expect(status(0)).toBe("failure");
});

it("counts all services that are down, and lists a thousand", () => {
	const summaries = Array.from({ length: 2_500 }, (_, at) =>
		service(`s${at}`, { InstancesCritical: at < 2_400 ? 2 : 0 }),
	);
	const { Headline, Problems, Counts, Overview } = judged({ summaries });
	expect([Headline, Problems.length, Counts, Overview?.Healthy.Services]).toEqual([
		"2400 services are down",
		1_000,
		{ "service-down": 2_400 },
		{ Ready: 100, Total: 2_500 },
	]);
});

it("has an entry in docs/reference/problems.md for each code, and for no other", () => {
	const parts = readFileSync("docs/reference/problems.md", "utf8").split(/^(?=#+ )/m);
	const entries = parts.filter((part) => /^### [A-Z0-9_]+\n/.test(part));
	const codes = entries.map((entry) => {
		const [, heading = "", code] =
			/^### (\w+)\n\n`([a-z0-9-]+)` \((?:failure|warning|unknown|failure or warning)\)\. \S/.exec(entry) ?? [];
		expect(code, entry).toBe(heading.toLowerCase().replaceAll("_", "-"));
		expect(entry).toMatch(/^- \*\*Fix:\*\* \S/m);
		return code;
	});
	expect(codes.sort()).toEqual([...problemCodes].sort());
});

it("a container that Docker calls starting is no problem while the balancers use it", () => {
	const check = {
		Node: "m1",
		CheckID: "docker:web",
		Name: "",
		Status: "critical",
		Notes: "",
		ServiceID: "web",
		ServiceName: "shop",
	} as const;
	const summaries = [service("shop", { HasRoutes: true, InstanceCount: 1, InstancesCritical: 1 })];
	const status = (Output: string, change: Partial<MergedRoute>) =>
		judged({ ...route(change), summaries, unhealthy: [{ ...check, Output }] }).Status;

	expect(status("starting", {})).toBe("ok");
	expect([status("unhealthy", {}), status("starting", { State: "down", Ready: 0 })]).toEqual(["failure", "failure"]);
});

it("pending domains are no problem, and failing ones are one warning for their service", () => {
	const group = (State: "pending" | "down", ...Names: string[]) => ({ Service: "web", State, Problem: "why", Names });
	const problems = (...Groups: ReturnType<typeof group>[]) =>
		judged(balancer({ Domains: { Index: 1, Groups } })).Problems;

	expect(problems(group("pending", "a.example"))).toEqual([]);
	expect(problems(group("pending", "a.example"), group("down", "b.example", "c.example"))).toMatchObject([
		{ Code: "domain-failing", Severity: "warning", Text: expect.stringContaining("b.example: why (and 1 more)") },
	]);
});
