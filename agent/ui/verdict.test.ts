import { expect, it } from "vitest";
import type { BriefServiceSummary } from "../../lib/api/index.ts";
import { servicesOf } from "./situation.ts";
import { type Findings, verdictOf } from "./verdict.ts";

const summary = (Name: string, InstancesPassing: number, InstancesCritical = 0) =>
	({
		...{ Name, Reason: "", InstancesPassing, InstancesCritical },
		...{ InstancesWarning: 0, InstancesMaintenance: 0, InstancesUnchecked: 0 },
	}) as BriefServiceSummary;
const lost = [{ name: "fra-3", address: "10.0.0.13:8300", sinceMs: 0, services: ["api", "cron"], instances: 3 }];
const services = servicesOf([summary("consul", 2), summary("api", 4), summary("pay", 0, 2), summary("web", 1)], lost);
const fine: Findings = {
	...{ hasNoLeader: false, lost: [], unhealthyServers: 0, doubt: "" },
	...{ services: [{ state: "passing" }], routes: [], nodes: [] },
};

it("keeps the services of a lost server, and leaves out the servers' own", () => {
	expect(services.map(({ name, state, reason }) => [name, state, reason])).toEqual([
		["api", "warning", "Lost instances with fra-3"],
		["pay", "critical", ""],
		["web", "passing", ""],
		["cron", "critical", "Lost with fra-3, which ran all its instances"],
	]);
});

it.each<[Partial<Findings>, string, string, string]>([
	[{}, "passing", "Everything is healthy", "Healthy"],
	[{ lost, services }, "critical", "A server is lost, and 2 services are down", "Server lost, 2 down"],
	[{ routes: [{ state: "warning" }], doubt: "Hidden" }, "warning", "A route is degraded", "Route degraded"],
	[{ doubt: "Hidden" }, "none", "Hidden", "Unknown"],
	[{ hasNoLeader: true, lost }, "critical", "The cluster has no leader", "No leader"],
])("judges case %#", (findings, state, heading, short) => {
	expect(verdictOf({ ...fine, ...findings })).toEqual({ state, heading, short });
});
