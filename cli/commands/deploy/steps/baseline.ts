import type { InstanceProbe, TrafficCounts, TrafficReport } from "../../../../lib/api/index.ts";
import { groupBy } from "../../../../lib/collections/group-by.ts";
import { unansweredRequests } from "../../../../lib/traffic/index.ts";
import type { DeployAgent } from "../adapters/agent.ts";
import type { Host } from "../adapters/hosts.ts";
import { type Context, polls } from "../context.ts";
import { type Container, isAmong } from "../plan/container.ts";
import { bestProbe } from "../plan/probes.ts";
import { countsBetween, listReadings, type Reading, recentCounts, routeCounters } from "../plan/readings.ts";
import { type Member, Members } from "./members.ts";
import { Prober } from "./prober.ts";
import { describeSilence, silenceError, silenceMsMax } from "./reports.ts";

/** A probe itself times out after ten seconds. */
export const probeMsMax = 13_000;
/** If no balancer lists an instance after this time, it was rejected. */
const registrationMs = 5_000;

/** The state of a route before the deployment. */
export interface RouteBaseline {
	/** The best result among its instances; undefined if none was probed. */
	readonly probe: InstanceProbe | undefined;
	/** The result for each container, by container ID. */
	readonly probes: ReadonlyMap<string, InstanceProbe | undefined>;
	readonly containers: readonly Container[];
	readonly usual: TrafficCounts;
}

export interface Baseline {
	/** Keyed by address. */
	readonly routes: ReadonlyMap<string, RouteBaseline>;
	/** All instances of these routes at all balancers. */
	readonly report: TrafficReport;
	readonly members: Members;
}

type ProbedReading = Reading & { readonly container: Container };

/**
 * Probes all routes of the project, and reads their recent requests. `unproven` lists the containers of an unfinished
 * run. `earlier` contains the request counts from before a failed run.
 */
export async function readBaseline(
	hosts: readonly [Host, ...Host[]],
	unproven: readonly Container[],
	earlier: ReadonlyMap<string, TrafficCounts>,
	context: Context,
): Promise<Baseline> {
	const [{ agent }] = hosts;
	const members = await Members.read(hosts);
	context.output.waiting("probing the routes");

	// A failure lowers the bar for the new version, so it must be confirmed by a second probe.
	let { report, probed } = await probeOnce(agent, members, unproven, context);
	const failed = probed.filter((reading) => reading.Probe?.State === "fails" && !members.isCritical(reading));
	if (failed.length > 0) ({ report, probed } = await probeOnce(agent, members, unproven, context));

	for (const { container, where } of findUnserved(members, listReadings(report)))
		context.output.warn(
			`no balancer serves a route of ${container.Name}${where}, so that route is not checked; see disco routes`,
		);

	const recent = probed.length === 0 ? report : await agent.recentTraffic(members.services);
	const routes = new Map<string, RouteBaseline>();
	for (const [route, own] of groupBy(probed, (reading) => reading.route)) {
		const byContainer = [...groupBy(own, ({ container }) => container.Id)];
		routes.set(route, {
			probe: bestProbe(own.map(({ Probe }) => Probe)),
			probes: new Map(byContainer.map(([id, each]) => [id, bestProbe(each.map(({ Probe }) => Probe))])),
			containers: own.map(({ container }) => container),
			usual: earlier.get(route) ?? usualTraffic(route, report, recent, own),
		});
	}

	return { routes, report, members };
}

/** Fails unless every balancer reports, because an unknown baseline would let any version pass. */
async function probeOnce(agent: DeployAgent, members: Members, unproven: readonly Container[], context: Context) {
	const prober = new Prober(agent, context.clock);
	let report: TrafficReport = { Balancers: [], Silent: [] };
	let probed: readonly ProbedReading[] = [];
	if (members.all.length === 0) return { report, probed };

	for await (const elapsedMs of polls(context)) {
		const isMember = (reading: Reading) => members.find(reading) !== undefined;
		const found = await prober.read(members.services, isMember, (reading) => !members.isCritical(reading));
		report = found.report;
		probed = found.readings.flatMap((reading) => {
			const { container } = members.find(reading) as Member;
			return isAmong(unproven, container) ? [] : { ...members.withChecks(reading), container };
		});

		const isPending = probed.some(({ Probe }) => Probe?.State === "pending");
		const silence = describeSilence(report) ?? (isPending ? "a balancer has not finished its probes" : undefined);

		if (silence !== undefined && elapsedMs > silenceMsMax) throw silenceError(silence);
		if (silence === undefined && (findUnserved(members, found.readings).length === 0 || elapsedMs > registrationMs))
			break;
	}
	return { report, probed };
}

function findUnserved(members: Members, readings: readonly Reading[]): readonly Member[] {
	return members.all.filter((member) => !readings.some((reading) => members.find(reading) === member));
}

/**
 * Returns a route's usual traffic. The history includes neither the slowest response nor the waiting requests, so these
 * come from the current counts.
 */
function usualTraffic(
	route: string,
	report: TrafficReport,
	recent: TrafficReport,
	readings: readonly Reading[],
): TrafficCounts {
	const total = countsBetween(new Map(), routeCounters(report, route));
	const SlowestMs = Math.max(...readings.map(({ Counts }) => Counts.SlowestMs));
	const waiting = readings.reduce((sum, { Counts }) => sum + Counts.Waiting, 0);

	// Some clients always disconnect before their long poll gets a response.
	const abandoned = readings.reduce((sum, { Counts }) => sum + unansweredRequests(Counts), 0);
	const Waiting = abandoned > total.Requests / 4 ? Math.max(waiting, abandoned) : waiting;

	return { ...recentCounts(recent, route), SlowestMs, Waiting };
}
