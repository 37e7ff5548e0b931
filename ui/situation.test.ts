import { expect, it } from "vitest";
import type { BriefServiceSummary, MergedRoute } from "../protocol/api/index.ts";
import { buildRouteStates, buildServiceStates } from "./situation.ts";

const summary = (Name: string, InstancesPassing: number, InstancesCritical = 0) =>
	({
		...{ Name, Reason: "", InstancesPassing, InstancesCritical },
		...{ InstancesWarning: 0, InstancesMaintenance: 0, InstancesUnchecked: 0 },
	}) as BriefServiceSummary;
const lost = [{ name: "fra-3", address: "10.0.0.13:8300", sinceMs: 0, services: ["api", "cron"], instances: 3 }];
const services = buildServiceStates(
	[summary("consul", 2), summary("api", 4), summary("pay", 0, 2), summary("web", 1)],
	lost,
);

it("keeps the services of a lost server, and leaves out the servers' own", () => {
	expect(services.map(({ name, state, reason }) => [name, state, reason])).toEqual([
		["api", "warning", "Instances lost with fra-3"],
		["pay", "critical", ""],
		["web", "passing", ""],
		["cron", "critical", "Lost with fra-3, which ran all its instances"],
	]);
});

it("says that a route is down for maintenance, and not only the maintenance's reason", () => {
	const paused = buildServiceStates([{ ...summary("pay", 0), InstancesMaintenance: 1, Reason: "disk" }], []);
	const route = { Service: "pay", State: "down", Cause: "no-instance", Problems: ["all are in maintenance"] };
	expect(buildRouteStates([route as never], paused)).toMatchObject([{ reason: "all are in maintenance: disk" }]);
});

it("takes the reason of a route from its service only if the balancer blames a check", () => {
	const failing = buildServiceStates([{ ...summary("pay", 0, 2), Reason: "503" }], []);
	const route = { Address: "pay.test", Service: "pay", State: "down", Problems: ['pay-1: its check "web" fails'] };
	const routes = [
		{ ...route, Cause: "check-failing" },
		{ ...route, Cause: "invalid" },
	] as unknown as MergedRoute[];
	expect(buildRouteStates(routes, failing).map(({ reason }) => reason)).toEqual(["503", route.Problems[0]]);
});
