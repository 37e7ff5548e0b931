import type { InstanceProbe, TrafficCounts, TrafficReport } from "../../../../lib/api/index.ts";
import { groupBy } from "../../../../lib/group-by.ts";
import { unansweredRequests } from "../../../../lib/traffic/index.ts";
import type { Host } from "../adapters/hosts.ts";
import { type Context, polls } from "../context.ts";
import { type Container, isAmong } from "../plan/container.ts";
import { bestProbe } from "../plan/probes.ts";
import { countsBetween, type Reading, recentCounts, routeCounters } from "../plan/readings.ts";
import { type Member, Members } from "./members.ts";
import { Prober } from "./prober.ts";

/** A probe waits ten seconds for its response. */
export const probeMsMax = 13_000;

/** The state of a route before the deployment. */
export interface RouteBaseline {
	/** The best result among its instances; undefined if none was probed. */
	readonly probe: InstanceProbe | undefined;
	/** The result of each container, by its ID. */
	readonly probes: ReadonlyMap<string, InstanceProbe | undefined>;
	readonly containers: readonly Container[];
	readonly usual: TrafficCounts;
}

export interface Baseline {
	/** By address. */
	readonly routes: ReadonlyMap<string, RouteBaseline>;
	/** All instances of these routes at all balancers. */
	readonly report: TrafficReport;
	readonly members: Members;
}

type Probed = Reading & { readonly container: Container };

/** A balancer does not probe an instance whose check fails, and sends it no visitors. */
export function withFailingCheck(reading: Reading, { instance }: Member): Reading {
	if (instance.failingCheck === undefined && !instance.isStarting) return reading;
	if (instance.failingCheck === undefined && reading.Probe?.State !== "pending") return reading;
	return {
		...reading,
		Probe: { State: "fails", Text: instance.failingCheck ? "a check fails" : "it is still starting" },
	};
}

/** Probes all routes of the project, and reads their recent requests. `unproven` are the containers of an unfinished run. */
export async function readBaseline(
	hosts: readonly [Host, ...Host[]],
	unproven: readonly Container[],
	context: Context,
): Promise<Baseline> {
	const [{ agent }] = hosts;
	const members = await Members.read(hosts);
	const prober = new Prober(agent, context.clock);
	context.output.waiting("probing the routes");

	let report: TrafficReport = { Balancers: [], Silent: [] };
	let probed: readonly Probed[] = [];
	for await (const elapsedMs of polls(context)) {
		const found = await prober.read(members.services, (reading) => members.find(reading) !== undefined);
		report = found.report;
		probed = found.readings.flatMap((reading) => {
			const member = members.find(reading);
			const isProven = member !== undefined && !isAmong(unproven, member.container);
			return isProven ? { ...withFailingCheck(reading, member), container: member.container } : [];
		});
		if (elapsedMs > probeMsMax || probed.every(({ Probe }) => Probe?.State !== "pending")) break;
	}

	const recent = probed.length === 0 ? report : await agent.recentTraffic(members.services);
	const routes = new Map<string, RouteBaseline>();
	for (const [route, own] of groupBy(probed, (reading) => reading.route)) {
		const byContainer = [...groupBy(own, ({ container }) => container.Id)];
		routes.set(route, {
			probe: bestProbe(own.map(({ Probe }) => Probe)),
			probes: new Map(byContainer.map(([id, each]) => [id, bestProbe(each.map(({ Probe }) => Probe))])),
			containers: own.map(({ container }) => container),
			usual: usualTraffic(route, report, recent, own),
		});
	}
	return { routes, report, members };
}

/** The history has neither the slowest response nor the waiting requests, so these come from the present counts. */
function usualTraffic(
	route: string,
	report: TrafficReport,
	recent: TrafficReport,
	readings: readonly Reading[],
): TrafficCounts {
	const total = countsBetween(new Map(), routeCounters(report, route));
	const SlowestMs = Math.max(...readings.map(({ Counts }) => Counts.SlowestMs));
	const waiting = readings.reduce((sum, { Counts }) => sum + Counts.Waiting, 0);

	// Some clients always leave before their long poll has a response.
	const abandoned = readings.reduce((sum, { Counts }) => sum + unansweredRequests(Counts), 0);
	const Waiting = abandoned > total.Requests / 4 ? Math.max(waiting, abandoned) : waiting;

	return { ...recentCounts(recent, route), SlowestMs, Waiting };
}
