import { groupBy } from "../../lib/collections/group-by.ts";
import type { InstanceProbe, TrafficReport } from "../../protocol/api/index.ts";
import { addCounts, failedRequests, noCounts } from "../../protocol/traffic/index.ts";
import type { DeployAgent } from "../adapters/agent.ts";
import type { Host } from "../adapters/hosts.ts";
import { type Context, pollTicks } from "../context.ts";
import { type Container, isAmong } from "../plan/container.ts";
import { bestProbe } from "../plan/probes.ts";
import { departuresBetween, listReadings, type Reading, recentCounts, type UsualTraffic } from "../plan/readings.ts";
import type { Session } from "../session.ts";
import { balancerMsMax, silenceError } from "./balancers.ts";
import { type RouteMember, RouteMembers } from "./members.ts";
import { Prober } from "./prober.ts";

/** If no balancer lists an instance after this time, we assume that the balancers have rejected its route. */
const registrationMs = 5_000;

/** The state of a route before the deployment. */
export interface RouteBaseline {
	/** The best result among its instances; undefined if none was probed. */
	readonly probe: InstanceProbe | undefined;
	/** The result for each container, by container ID. */
	readonly probes: ReadonlyMap<string, InstanceProbe | undefined>;
	readonly containers: readonly Container[];
	/** The route's recent requests. */
	readonly usual: UsualTraffic;
}

/** The state of the project's routes before the deployment. The new version must do at least as well. */
export interface Baseline {
	/** Keyed by address. */
	readonly routes: ReadonlyMap<string, RouteBaseline>;
	/** All instances of these routes at all balancers. */
	readonly report: TrafficReport;
	/** The monotonic time of `report`. */
	readonly readAtMs: number;
	readonly members: RouteMembers;
}

type ProbedReading = Reading & { readonly container: Container };

/**
 * Probes all routes of the project, and reads their recent requests. The containers in `unproven`, which an unfinished
 * run has started, are ignored.
 */
export async function readBaseline(
	hosts: readonly [Host, ...Host[]],
	unproven: readonly Container[],
	context: Pick<Session, keyof Context | "journal">,
): Promise<Baseline> {
	const [{ agent }] = hosts;
	const members = await RouteMembers.read(hosts);
	context.output.showWaiting("probing the routes");

	// If a route fails in the baseline, the new version is allowed to fail too, so confirm any failure with a second
	// probe.
	let { report, probed } = await probeOnce(agent, members, unproven, context);
	const failed = probed.filter((reading) => reading.Probe?.State === "fails" && !members.isCritical(reading));
	if (failed.length > 0) ({ report, probed } = await probeOnce(agent, members, unproven, context));
	const readAtMs = context.clock.monotonicMs();

	for (const { container, onHost } of findUnserved(members, listReadings(report)))
		context.output.warn(
			`${container.Name}${onHost} has a route that no balancer serves, so that route is not checked; see disco routes`,
		);

	const recent = probed.length === 0 ? report : await agent.recentTraffic(members.services);
	const sinceRollbackMs = context.clock.nowMs() - context.journal.rolledBackMs;
	const routes = new Map<string, RouteBaseline>();
	for (const [route, routeReadings] of groupBy(probed, (reading) => reading.route)) {
		const byContainer = [...groupBy(routeReadings, ({ container }) => container.Id)];
		routes.set(route, {
			probe: bestProbe(routeReadings.map(({ Probe }) => Probe)),
			probes: new Map(byContainer.map(([id, each]) => [id, bestProbe(each.map(({ Probe }) => Probe))])),
			containers: routeReadings.map(({ container }) => container),
			usual: usualTraffic(recentCounts(recent, route, sinceRollbackMs), routeReadings),
		});
	}

	return { routes, report, readAtMs, members };
}

/**
 * Probes all instances, and waits for the results. Fails if a balancer does not report, because any version would pass
 * against an unknown baseline.
 */
async function probeOnce(agent: DeployAgent, members: RouteMembers, unproven: readonly Container[], context: Context) {
	const prober = new Prober(agent, context.clock);
	let report: TrafficReport = { Balancers: [], Silent: [] };
	let probed: readonly ProbedReading[] = [];
	if (members.all.length === 0) return { report, probed };

	for await (const elapsedMs of pollTicks(context)) {
		const isMember = (reading: Reading) => members.find(reading) !== undefined;
		const view = await prober.read(members.services, isMember, (reading) => !members.isCritical(reading));
		if (!view.isComplete) {
			if (elapsedMs > balancerMsMax) throw silenceError(view);
			continue;
		}

		report = view.report;
		probed = view.readings.flatMap((reading) => {
			const { container } = members.find(reading) as RouteMember;
			return isAmong(unproven, container) ? [] : { ...members.applyHealthChecks(reading), container };
		});
		if (probed.some(({ Probe }) => Probe?.State === "pending")) {
			if (elapsedMs > balancerMsMax) throw silenceError({ reason: "a balancer has not finished its probes" });
			continue;
		}

		// An instance that was registered only recently needs a moment to reach the balancers.
		const areAllListed = findUnserved(members, view.readings).length === 0;
		if (areAllListed || elapsedMs > registrationMs) break;
	}
	return { report, probed };
}

/** Returns the instances that no balancer lists. */
function findUnserved(members: RouteMembers, readings: readonly Reading[]): readonly RouteMember[] {
	return members.all.filter((member) => !readings.some((reading) => members.find(reading) === member));
}

/**
 * Returns a route's usual traffic. Its recent history may include the errors of a version that is gone, so it
 * keeps only as many errors as the running containers have caused in their lifetime.
 */
export function usualTraffic(recent: UsualTraffic, readings: readonly Reading[]): UsualTraffic {
	const own = readings.map(({ Counts }) => Counts).reduce(addCounts, noCounts);

	return {
		...recent,
		ServerErrors: Math.min(recent.ServerErrors, failedRequests(own)),
		ClientErrors: Math.min(recent.ClientErrors, own.ClientErrors),
		SlowestMs: own.SlowestMs,
		Waiting: own.Waiting,
		departureShares: departuresBetween([], readings).map((count) => count / Math.max(1, own.Requests)),
	};
}
