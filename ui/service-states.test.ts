import { expect, it } from "vitest";
import type { BriefServiceSummary, LostServer, MergedRoute, Tool } from "../protocol/api/index.ts";
import { findFaults, listCrashes } from "../status/service-faults.ts";
import { buildServiceRows } from "../status/service-rows.ts";
import { buildStatus } from "../status/status.ts";
import { healthy } from "../status/testing/facts.ts";
import { buildServiceStates, findLostServers } from "./situation.ts";

interface Setup {
	readonly counts?: Partial<BriefServiceSummary>;
	readonly routes?: readonly MergedRoute[];
	readonly tools?: readonly Tool[];
	readonly lost?: readonly LostServer[];
}

const route = (State: string, Cause: string, Instances: readonly object[] = []) =>
	({ Address: "a.test", Service: "api", State, Cause, Total: 2, Problems: ["why"], Instances, Balancers: [] }) as never;
const ejected = { ID: "api-1", Node: "n1", State: "draining", Ejected: true, Problem: "ejected" };
const crash = (Code: string) => {
	const Problems = [{ Code, Text: "it crashes", Container: "api-3", Instances: [{ Service: "api", ID: "api-3" }] }];
	return { Name: "disco-registrator", Host: "n1", Ready: true, Files: [], Problems } as never;
};
const lost = [{ Name: "n2", Address: "", Removed: "2030-01-01T00:00:00Z", Services: ["api"], Instances: 1 }] as never;
const paused = (count: number) => ({ InstancesPassing: 2 - count, InstancesMaintenance: count });
const starting = { InstancesPassing: 0, InstancesCritical: 2, InstancesStarting: 2 };
const uiStates = {
	DOWN: "critical",
	degraded: "warning",
	starting: "starting",
	maint: "maintenance",
	healthy: "passing",
};

const summarize = (counts?: Partial<BriefServiceSummary>) =>
	({
		...{ Name: "api", Status: "passing", Reason: "", InstanceCount: 2, InstancesPassing: 2, InstancesUnchecked: 0 },
		...{ InstancesCritical: 0, InstancesWarning: 0, InstancesMaintenance: 0, ...counts },
	}) as BriefServiceSummary;

it.each<[string, keyof typeof uiStates, Setup]>([
	["passing checks", "healthy", {}],
	["a route without a certificate", "healthy", { routes: [route("down", "certificate")] }],
	["failing probes", "DOWN", { routes: [route("down", "probes-failing")] }],
	["some failing requests", "degraded", { routes: [route("degraded", "requests-failing")] }],
	["one failing route of two", "degraded", { routes: [route("down", "probes-failing"), route("ok", "")] }],
	["only a standby left", "DOWN", { counts: paused(1), routes: [route("down", "no-instance")] }],
	[
		"one unserved route of two",
		"degraded",
		{ counts: paused(1), routes: [route("down", "no-instance"), route("ok", "")] },
	],
	[
		"an unserved route next to an instance without a route",
		"degraded",
		{
			counts: { InstanceCount: 3, InstancesPassing: 2, InstancesMaintenance: 1 },
			routes: [route("down", "no-instance")],
		},
	],
	["all instances in maintenance", "maint", { counts: paused(2), routes: [route("down", "no-instance")] }],
	["a route to starting instances", "starting", { counts: starting, routes: [route("down", "check-failing")] }],
	["an ejection", "degraded", { routes: [route("degraded", "ejected", [ejected])] }],
	["a crashed container", "degraded", { tools: [crash("container-crashed")] }],
	["one instance in maintenance", "maint", { counts: paused(1) }],
	["starting instances", "starting", { counts: starting }],
	["instances that start forever", "DOWN", { counts: starting, tools: [crash("crash-loop")] }],
	["a lost instance", "degraded", { lost }],
	["a lost instance and starting ones", "DOWN", { counts: starting, lost }],
])("a service with %s is %s for both commands and the web UI", (_, state, setup) => {
	const { counts, routes = [], tools = [], lost: lostServers = [] } = setup;
	const summaries = [summarize(counts)];

	const { Overview, Problems } = buildStatus({ ...healthy, summaries, routes, tools, lostServers }, 0);
	expect(Overview?.Healthy.Services).toEqual({ Ready: state === "healthy" ? 1 : 0, Total: 1 });

	expect(buildServiceRows(summaries, lostServers, findFaults(routes, listCrashes(tools)))).toMatchObject([{ state }]);

	const lostInUi = findLostServers({ LostServers: lostServers } as never);
	const shown = buildServiceStates(summaries, lostInUi, findFaults(routes, Problems));
	expect(shown).toMatchObject([{ state: uiStates[state] }]);
});

it.each([
	["a failing route", route("down", "probes-failing"), {}, 1_000],
	["an ejection", route("degraded", "ejected", [ejected]), {}, 1_000],
	["an ejection before a drain", route("degraded", "ejected", [ejected]), paused(1), 1_000],
	["a failing check", route("degraded", "check-failing"), { InstancesPassing: 1, InstancesCritical: 1 }, 2_000],
])("a service with %s has the time of the cause that it shows", (_, ofService: object, counts, changedAt) => {
	const routes = [{ ...ofService, Since: new Date(1_000).toISOString() } as MergedRoute];
	const summaries = [summarize({ ...counts, ChangedAt: new Date(2_000).toISOString() })];
	expect(buildServiceStates(summaries, [], findFaults(routes, []))).toMatchObject([{ changedAt }]);
});

it.each([
	[{}, {}, "A route is down"],
	[{ InstancesCritical: 2 }, {}, "2 services are down, and a route is down"],
	[{ InstancesCritical: 2 }, paused(1), "2 services are down, and a route is down"],
	[{}, { InstancesCritical: 1 }, "A service is down, and a route is down"],
])("the headline counts a service whose route fails as the tiles do: %j, %j", (other, own, headline) => {
	const summaries = [summarize({ Name: "other", ...other }), summarize(own)];
	const routes = [route("down", "requests-failing")];
	expect(buildStatus({ ...healthy, summaries, routes }, 0).Headline).toBe(headline);
});
