import { describe, expect, it } from "vitest";
import { nodeMaintenanceId, type RouteReport, serviceMaintenancePrefix, type Tool } from "../../protocol/api/index.ts";
import { replacementReason } from "../../protocol/catalog/deployments.ts";
import { mergeRoutes } from "../../protocol/routes/index.ts";
import type { CheckFact, Facts } from "../facts.ts";
import { buildStatus } from "../status.ts";
import { healthy, member, server, serverMember } from "../testing/facts.ts";
import { joiningTag, withoutArrivalReports } from "./arrivals.ts";
import { withRunningDeployments } from "./deployments.ts";

const nowMs = Date.UTC(2026, 0, 1);
const Traffic = { Requests: 0, Errors: 0, RequestsPerSecond: 0, ErrorsPerSecond: 0 };
const instance = { ID: "shop", Node: "n1", Address: "", State: "ready", Problem: "", Traffic } as const;
const working: RouteReport = {
	...{ Address: "shop.test", Service: "shop", State: "ok", Ready: 1, Total: 1 },
	...{ Problems: [], Options: [], Traffic, Instances: [instance] },
};
const down: RouteReport = { ...working, Ready: 0, State: "down", Cause: "no-instance", Problems: ["it is gone"] };
const unlinked = (Node: string): RouteReport => ({
	...{ ...down, Cause: "unreachable", Problems: [`shop@${Node}: no link`] },
	Instances: [{ ...instance, Node, Way: "down", Problem: "no link" }],
});

function balancer(Node: string, Routes: readonly RouteReport[], more: object = {}): Tool {
	return { Name: "b", Node, Host: Node, StartedAt: "2025-01-01", Ready: true, Files: [], Routes, ...more } as never;
}

function check(fields: Partial<CheckFact>): CheckFact {
	const empty = { Name: "", Notes: "", Output: "", ServiceID: "", ServiceName: "" };
	return { Node: "n1", CheckID: "http", Status: "critical", ...empty, ...fields };
}

function shopWith(counts: object): Pick<Facts, "summaries"> {
	const none = { InstancesCritical: 0, InstancesWarning: 0, InstancesMaintenance: 0 };
	return { summaries: [{ Name: "shop", Status: "", Reason: "", InstanceCount: 2, ...none, ...counts } as never] };
}

/** Returns the sorted codes of the problems. */
function judge(change: Partial<Facts>, ...balancers: readonly Tool[]): string {
	const facts = { ...healthy, ...change, balancers, tools: balancers };
	const routes = mergeRoutes(withoutArrivalReports(facts, nowMs));
	return Object.keys(buildStatus(withRunningDeployments({ ...facts, routes }), nowMs).Counts)
		.sort()
		.join(" ");
}

describe("a deployment", () => {
	const records = new Map([["shop", { Author: "ci", Since: "", Pending: {}, Removing: ["shop.test"] }]]);
	const [running, killed] = [{ runningDeployments: records }, { deployments: records }];
	const drained = (Notes: string, InstancesCritical = 0) => ({
		unhealthy: [check({ CheckID: `${serviceMaintenancePrefix}a`, ServiceID: "a", ServiceName: "shop", Notes })],
		...shopWith({ InstancesMaintenance: 1, InstancesCritical }),
	});

	it("drains without a warning, but only while it runs and the other instances work", () => {
		expect(judge({ ...running, ...drained(replacementReason) })).toBe("");
		expect(judge({ ...running, ...drained(replacementReason, 1) })).toBe("service-down");
		const onlyInstance = shopWith({ InstanceCount: 1, InstancesMaintenance: 1 });
		expect(judge({ ...running, ...drained(replacementReason), ...onlyInstance })).toBe("");
		expect(judge({ ...running, ...drained("by hand") })).toBe("maintenance service-maintenance");
		expect(judge({ ...killed, ...drained(replacementReason) })).toBe("maintenance service-maintenance");
	});

	it("excuses only the loss of the domain that it removes, and only while it runs", () => {
		expect(judge(running, balancer("n1", [down]))).toBe("route-updating");
		expect(judge(killed, balancer("n1", [down]))).toBe("route-down");
		for (const other of [{ Address: "blog.test" }, { Project: "blog" }, { Ready: 1 }] as const)
			expect(judge(running, balancer("n1", [{ ...down, ...other }]))).toBe("route-down");
	});

	it("excuses only the startup of the service that it adds, and only while it runs", () => {
		const adding = new Map([["shop", { Author: "ci", Since: "", Pending: {}, Starting: ["shop"] }]]);
		const starting = { runningDeployments: adding, ...shopWith({ InstancesCritical: 2 }) };

		expect(judge(starting, balancer("n1", [{ ...down, Cause: "check-failing" }]))).toBe("route-updating");
		expect(judge({ runningDeployments: adding }, balancer("n1", [working]))).toBe("");
		expect(judge({ deployments: adding }, balancer("n1", [down]))).toBe("route-down");
		for (const other of [{ Service: "blog" }, { Project: "blog" }, { Cause: "invalid" }] as const)
			expect(judge({ runningDeployments: adding }, balancer("n1", [{ ...down, ...other }]))).toBe("route-down");
	});
});

describe("a machine that joins", () => {
	const joining = { members: [serverMember("n1"), member("n2", { tags: { [joiningTag]: "1" } })] };
	const blocked = (Code: string) => balancer("n2", [], { Ready: false, Problems: [{ Code, Text: "" }] });

	it.each([
		["its balancer starts", [balancer("n1", [working]), blocked("balancer-down")], "balancer-down route-degraded"],
		["it has no link to the others", [balancer("n1", [working]), balancer("n2", [unlinked("n1")])], "route-down"],
		["the others have no link to it", [balancer("n1", [unlinked("n2")]), balancer("n2", [working])], "route-down"],
	])("is starting while %s, and fails once its time is up", (_name, balancers, later) => {
		expect(judge(joining, ...balancers)).toBe("starting");
		expect(judge({}, ...balancers)).toBe(later);
	});

	it("leaves a route listed that still works", () => {
		expect(judge(joining, balancer("n1", [{ ...unlinked("n2"), State: "degraded" }]))).toBe("route-degraded starting");
	});

	it("hides no other outage", () => {
		for (const route of [down, unlinked("n3"), { ...down, Cause: "certificate" } as const])
			expect(judge(joining, balancer("n1", [route]), balancer("n2", [route]))).toContain("route-down");
		expect(judge(joining, balancer("n1", [working]), balancer("n2", [{ ...down, Cause: "probes-failing" }]))).toBe(
			"route-down",
		);
		expect(judge(joining, balancer("n1", [working]), blocked("port-in-use"))).toBe("port-in-use");
	});
});

describe("a machine in maintenance", () => {
	const maintenance = check({ Node: "n2", CheckID: nodeMaintenanceId });
	const off = {
		members: [serverMember("n1"), serverMember("n2", 4), serverMember("n3")],
		servers: [server("n1"), server("n2", { isAlive: false }), server("n3")],
		unhealthy: [maintenance, check({ Node: "n2", CheckID: "serfHealth" })],
		...shopWith({ InstancesCritical: 1 }),
	};
	const lacking = (node: string) =>
		balancer("n1", [{ ...unlinked(node), State: "degraded" }], {
			Ready: false,
			Problems: [{ Code: "link-down", Peer: node }],
		});

	it("may be off while the sites work", () => {
		expect(judge(off, lacking("n2"))).toBe("maintenance");
		const unhealthy = [...off.unhealthy, check({ Node: "n2", ServiceID: "a", ServiceName: "shop" })];
		expect(judge({ ...off, unhealthy }, lacking("n2"))).toBe("maintenance");
		expect(judge({ ...off, unhealthy: [] }, lacking("n2"))).toContain("server-failed");
	});

	it("has failed if a site is down, or the sites are unknown", () => {
		expect(judge(off, balancer("n1", [down]))).toContain("route-down server-failed");
		expect(judge({ ...off, knowsAllTools: false }, lacking("n2"))).toContain("server-failed");
		expect(judge(off)).toContain("server-failed");
	});

	it("hides no problem of another machine, and no service that is down", () => {
		const unhealthy = [...off.unhealthy, check({ ServiceID: "a", ServiceName: "shop" })];
		expect(judge({ ...off, unhealthy }, lacking("n2"))).toContain("service-critical service-degraded");
		expect(judge(off, lacking("n3"))).toBe("link-down maintenance route-degraded");
		expect(judge({ ...off, ...shopWith({ InstancesCritical: 2 }) }, lacking("n2"))).toContain("service-down");
	});

	it("gets a minute to start its balancer", () => {
		const aged = (ms: number) => balancer("n2", [unlinked("n1")], { StartedAt: new Date(nowMs - ms).toISOString() });
		expect(judge({ unhealthy: [maintenance] }, lacking("n2"), aged(20_000))).toBe("maintenance starting");
		expect(judge({ unhealthy: [maintenance] }, lacking("n2"), aged(61_000))).toContain("route-down");
	});
});
