import type { MergedRoute, RouteInstanceReport, RouteReport, RouteTraffic, Tool } from "../api/index.ts";
import { isFailingTraffic } from "../api/routes.ts";
import { withFailingClients } from "./failing-clients.ts";
import { isDetectedFromTraffic } from "./incidents.ts";

export type { MergedRoute };

/** The states of a route, from worst to best. */
const statesWorstFirst: readonly RouteReport["State"][] = ["down", "refused", "degraded", "ok"];
const dayMs = 86_400_000;
/** A balancer may take up to this long to notice a successful request. */
const detectionDelayMs = 10_000;

/** Sorts failing routes first, and then by address. */
export function compareRoutes(a: RouteReport, b: RouteReport): number {
	return (
		statesWorstFirst.indexOf(a.State) - statesWorstFirst.indexOf(b.State) ||
		(a.Address < b.Address ? -1 : Number(a.Address > b.Address))
	);
}

/**
 * Returns the tools (the programs that report to the agent) that are balancers. A restarted balancer is listed twice
 * for a while, so only the newer entry is kept.
 */
export function findBalancers(tools: readonly Tool[]): readonly Tool[] {
	const balancers = tools
		.filter(({ Routes }) => Routes !== undefined)
		.sort((a, b) => (a.StartedAt < b.StartedAt ? -1 : 1));
	return [...new Map(balancers.map((tool) => [`${tool.Node} ${tool.Host}`, tool])).values()];
}

type Balancer = Pick<Tool, "Host" | "Routes" | "RoutesLeftOut">;

/** Merges the routes that the balancers report, and notes which balancers disagree. */
export function mergeRoutes(balancers: readonly Balancer[]): readonly MergedRoute[] {
	const groups = new Map<string, Map<Balancer, RouteReport>>();
	for (const balancer of balancers) {
		for (const route of balancer.Routes ?? []) {
			const key = JSON.stringify([route.Address, route.Service, route.Project, route.State === "refused"]);
			groups.set(key, (groups.get(key) ?? new Map()).set(balancer, route));
		}
	}

	const merged = [...groups.values()].map((reports) => mergeReports(withFailingClients(reports), balancers));
	return merged.sort(compareRoutes);
}

/** Merges the reports for one route. The result is based on the worst report. */
function mergeReports(reports: ReadonlyMap<Balancer, RouteReport>, balancers: readonly Balancer[]): MergedRoute {
	const worstFirst = [...reports.values()].sort(compareRoutes);
	const worst = worstFirst[0] as RouteReport;

	// The merged state began when the first balancer saw it.
	const Since = findEarliestSince(worstFirst, worst.State);
	const isPartlyDown =
		worst.State === "down" && worstFirst.some((report) => hasServedDuringOutage(report, worst, Since));

	const problems = [...mergeProblems(reports, worstFirst, isPartlyDown), ...findDisagreement(reports, balancers)];
	const isOkWithProblems = worst.State === "ok" && problems.length > 0;

	const warnings = [...new Set(worstFirst.flatMap(({ Warnings = [] }) => Warnings))];
	const servedTimes = worstFirst.flatMap((report) => report.ServedAt ?? []);
	const ServedAt = servedTimes.sort().at(-1);

	return {
		...worst,
		...(Since && { Since }),
		...(ServedAt && { ServedAt }),
		...(warnings.length > 0 && { Warnings: warnings }),
		State: isPartlyDown || isOkWithProblems ? "degraded" : worst.State,
		Problems: problems,
		Traffic: sumTraffic(worstFirst.map(({ Traffic }) => Traffic)),
		Instances: mergeInstances(reports),
		Balancers: [...reports].map(([{ Host }, { State, Traffic }]) => ({ Host, State, Traffic })),
	};
}

/** Returns the earliest time at which a balancer saw the route enter `state`, or undefined if none reports a time. */
function findEarliestSince(reports: readonly RouteReport[], state: RouteReport["State"]): string | undefined {
	const startTimes = reports.flatMap(({ State, Since }) => (State === state && Since ? [Since] : []));
	return startTimes.sort()[0];
}

/**
 * Returns the distinct problems in a route's reports. Unless all balancers report a problem, the hosts that do are
 * appended to its text.
 */
function mergeProblems(
	reports: ReadonlyMap<Balancer, RouteReport>,
	worstFirst: readonly RouteReport[],
	isPartlyDown: boolean,
): readonly string[] {
	// Balancers with the same cause may report it with different figures. Their texts then differ although all of them
	// are affected, so it would be wrong to say "only at". The same applies if the route is down at all of them.
	const worst = worstFirst[0] as RouteReport;
	const areAllAffected = worstFirst.every(
		({ State, Cause }) =>
			State === worst.State && (State === "down" || (Cause === worst.Cause && isDetectedFromTraffic(Cause))),
	);

	const distinctProblems = new Set(worstFirst.flatMap(({ Problems }) => Problems));
	return [...distinctProblems].map((problem) => {
		const reporters = [...reports].flatMap(([tool, { Problems }]) => (Problems.includes(problem) ? tool : []));
		if (reporters.length === reports.size) return problem;
		if (areAllAffected) return `${problem} (at ${joinHosts(reporters)})`;

		// A problem that is detected from requests may also exist on the other balancers, if they have had no visitors.
		const mayBeEverywhere = !isPartlyDown && reporters.every((tool) => isDetectedFromTraffic(reports.get(tool)?.Cause));
		return `${problem} (${mayBeEverywhere ? "seen at" : "only at"} ${joinHosts(reporters)})`;
	});
}

/** Returns a problem if some balancers do not report the route. The result has at most one element. */
function findDisagreement(
	reports: ReadonlyMap<Balancer, RouteReport>,
	balancers: readonly Balancer[],
): readonly string[] {
	// A balancer whose report was truncated may have the route without reporting it, so it is skipped.
	const nonReporters = balancers.filter((tool) => !reports.has(tool) && (tool.RoutesLeftOut ?? 0) === 0);
	if (nonReporters.length === 0) return [];

	const verb = nonReporters.length === 1 ? "does" : "do";
	return [`the balancers disagree: ${joinHosts(nonReporters)} ${verb} not report this route`];
}

function joinHosts(balancers: readonly Balancer[]): string {
	return balancers.map(({ Host }) => Host).join(", ");
}

/**
 * Returns whether the balancer that reported `other` has served visitors while the route was down on the balancer that
 * reported `failing`. An idle balancer does not count, because it might fail too if it had requests.
 */
function hasServedDuringOutage(other: RouteReport, failing: RouteReport, downSince = ""): boolean {
	const { State, Traffic, Instances, ServedAt = "" } = other;
	if (State === "down") return false;

	const hasServed = Date.parse(ServedAt) > Date.parse(downSince) + detectionDelayMs;
	const mostRequestsSucceed = Traffic.RequestsPerSecond > 2 * Traffic.ErrorsPerSecond;
	if (!isFailingTraffic(failing.Cause)) return hasServed || mostRequestsSucceed;

	// The outage is caused by failing instances, and those fail through every balancer. So this balancer can only be
	// serving if it has a local instance, which the failing balancer does not use or cannot reach.
	const hasLocalInstance = Instances.some(({ Way }) => Way === "local");
	return hasLocalInstance && (hasServed || (mostRequestsSucceed && Traffic.ClientErrors === undefined));
}

/**
 * Merges the balancers' reports for each instance. `Way` is the request path by which one balancer reaches the
 * instance, and `Ways` collects those of all balancers.
 */
function mergeInstances(reports: ReadonlyMap<Balancer, RouteReport>): readonly RouteInstanceReport[] {
	const worstFirst = [...reports].sort(([, a], [, b]) => compareRoutes(a, b));
	const instances = new Map<string, RouteInstanceReport>();

	for (const [{ Host }, { Instances }] of worstFirst) {
		for (const { Way, ...instance } of Instances) {
			const key = `${instance.Node} ${instance.ID}`;
			const earlier = instances.get(key);

			// Keep the first report with a problem. Otherwise prefer a report that does not come through the mTLS link,
			// because only the container's own machine knows its address and whether it accepts connections.
			const isMoreInformative = instance.Problem !== "" || Way !== "linked";
			const replacesEarlier = earlier === undefined || (earlier.Problem === "" && isMoreInformative);
			const preferred = replacesEarlier ? instance : earlier;

			const Ways = earlier?.Ways === undefined ? [] : [...earlier.Ways];
			if (Way !== undefined) Ways.push({ Host, Way });

			instances.set(key, {
				...preferred,
				Address: earlier === undefined || Way === "local" ? instance.Address : earlier.Address,
				Traffic: earlier === undefined ? instance.Traffic : sumTraffic([earlier.Traffic, instance.Traffic]),
				...(Ways.length > 0 && { Ways }),
			});
		}
	}

	return [...instances.values()];
}

const requestPathLabels = {
	local: "directly from",
	linked: "across the link from",
	published: "at its published port from",
	down: "no link from",
};

/** Describes how the balancers reach an instance, such as `across the link from m1, m3`. */
export function describeRequestPaths({ Ways = [] }: RouteInstanceReport): readonly string[] {
	return Object.entries(requestPathLabels).flatMap(([way, text]) => {
		const hosts = Ways.flatMap(({ Host, Way }) => (Way === way ? Host : []));
		return hosts.length === 0 ? [] : `${text} ${hosts.sort().join(", ")}`;
	});
}

function sumTraffic(trafficReports: readonly RouteTraffic[]): RouteTraffic {
	// Adds up one field, rounded to one decimal.
	const total = (field: keyof RouteTraffic) =>
		Math.round(10 * trafficReports.reduce((subtotal, traffic) => subtotal + (traffic[field] ?? 0), 0)) / 10;
	const [ClientErrors, Open, MeanMs] = [total("ClientErrors"), total("Open"), meanMs(trafficReports)];

	return {
		Requests: total("Requests"),
		Errors: total("Errors"),
		RequestsPerSecond: total("RequestsPerSecond"),
		ErrorsPerSecond: total("ErrorsPerSecond"),
		...(ClientErrors > 0 && { ClientErrors }),
		...(Open > 0 && { Open }),
		...(MeanMs !== undefined && { MeanMs }),
	};
}

/**
 * Returns the mean response time, weighted by each balancer's request rate. If all balancers are idle, they count
 * equally.
 */
function meanMs(trafficReports: readonly RouteTraffic[]): number | undefined {
	let [sumMs, weights] = [0, 0];
	for (const { MeanMs, RequestsPerSecond } of trafficReports) {
		if (MeanMs === undefined) continue;
		const weight = RequestsPerSecond || Number.EPSILON;
		sumMs += weight * MeanMs;
		weights += weight;
	}
	return weights === 0 ? undefined : Math.round(sumMs / weights);
}

/**
 * Returns the remaining validity of a route's certificate, such as `61 days`, or an empty string if the route needs no
 * certificate.
 */
export function certificateText({ Certificate: certificate }: RouteReport, nowMs: number): string {
	if (certificate === undefined) return "";
	if (certificate.Source === "") return "waiting";

	const leftMs = Date.parse(certificate.NotAfter) - nowMs;
	if (!(leftMs > 0)) return "expired";
	return leftMs < 2 * dayMs ? `${Math.floor((24 * leftMs) / dayMs)} hours` : `${Math.floor(leftMs / dayMs)} days`;
}
