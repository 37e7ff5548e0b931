import type { MergedRoute, RouteInstanceReport, RouteReport, RouteTraffic, Tool } from "../api/index.ts";
import { isFailingTraffic, isFoundByTraffic } from "./incidents.ts";

export type { MergedRoute };

const states: readonly RouteReport["State"][] = ["down", "refused", "degraded", "ok"];
const dayMs = 86_400_000;
/** A balancer may take up to this long to notice a successful request. */
const detectionDelayMs = 10_000;

/** Sorts failing routes first, and then by address. */
export function compareRoutes(a: RouteReport, b: RouteReport): number {
	return (
		states.indexOf(a.State) - states.indexOf(b.State) || (a.Address < b.Address ? -1 : Number(a.Address > b.Address))
	);
}

/**
 * Returns the tools that are balancers. A restarted balancer is listed twice for a while, so only the newer entry is
 * kept.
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

	return [...groups.values()].map((reports) => mergeReports(reports, balancers)).sort(compareRoutes);
}

function mergeReports(reports: ReadonlyMap<Balancer, RouteReport>, balancers: readonly Balancer[]): MergedRoute {
	const all = [...reports.values()].sort(compareRoutes);
	const worst = all[0] as RouteReport;
	const joinHosts = (tools: readonly Balancer[]) => tools.map(({ Host }) => Host).join(", ");

	const [Since] = all.flatMap((report) => (report.State === worst.State && report.Since) || []).sort();
	const isPartlyDown = worst.State === "down" && all.some((report) => servesVisitors(report, worst, Since));

	// Balancers that have the same problem may report it with different figures.
	const haveSameCause = all.every(
		({ State, Cause }) => State === worst.State && Cause === worst.Cause && isFoundByTraffic(Cause),
	);
	const problems = [...new Set(all.flatMap(({ Problems }) => Problems))].map((problem) => {
		const reporters = [...reports].flatMap(([tool, { Problems }]) => (Problems.includes(problem) ? tool : []));
		if (reporters.length === reports.size) return problem;
		if (haveSameCause) return `${problem} (at ${joinHosts(reporters)})`;

		// The other balancers may merely have had no visitors.
		const mayBeEverywhere = !isPartlyDown && reporters.every((tool) => isFoundByTraffic(reports.get(tool)?.Cause));
		return `${problem} (${mayBeEverywhere ? "seen at" : "only at"} ${joinHosts(reporters)})`;
	});

	const nonReporters = balancers.filter((tool) => !reports.has(tool) && (tool.RoutesLeftOut ?? 0) === 0);
	if (nonReporters.length > 0)
		problems.push(`the balancers disagree: ${joinHosts(nonReporters)} does not report this route`);
	const warnings = [...new Set(all.flatMap(({ Warnings = [] }) => Warnings))];

	const ServedAt = all
		.flatMap((report) => report.ServedAt ?? [])
		.sort()
		.at(-1);
	const disagrees = worst.State === "ok" && problems.length > 0;

	return {
		...worst,
		...(Since && { Since }),
		...(ServedAt && { ServedAt }),
		...(warnings.length > 0 && { Warnings: warnings }),
		State: isPartlyDown || disagrees ? "degraded" : worst.State,
		Problems: problems,
		Traffic: sum(all.map(({ Traffic }) => Traffic)),
		Instances: mergeInstances(reports),
		Balancers: [...reports].map(([{ Host }, { State, Traffic }]) => ({ Host, State, Traffic })),
	};
}

/**
 * Returns whether a balancer has served visitors while the route was down on another balancer. An idle balancer proves
 * nothing.
 */
function servesVisitors(other: RouteReport, failing: RouteReport, downSince = ""): boolean {
	const { State, Traffic, Instances, ServedAt = "" } = other;
	if (State === "down") return false;

	const hasServed = Date.parse(ServedAt) > Date.parse(downSince) + detectionDelayMs;
	const isBusy = Traffic.RequestsPerSecond > 2 * Traffic.ErrorsPerSecond;
	if (!isFailingTraffic(failing.Cause)) return hasServed || isBusy;

	// Failing instances fail through every balancer, unless a balancer has a local instance that the other one does not
	// use or cannot reach.
	const hasOwnInstance = Instances.some(({ Way }) => Way === "local");
	return hasOwnInstance && (hasServed || (isBusy && Traffic.ClientErrors === undefined));
}

function mergeInstances(reports: ReadonlyMap<Balancer, RouteReport>): readonly RouteInstanceReport[] {
	const instances = new Map<string, RouteInstanceReport>();
	for (const [{ Host }, { Instances }] of [...reports].sort(([, a], [, b]) => compareRoutes(a, b))) {
		for (const { Way, ...instance } of Instances) {
			const key = `${instance.Node} ${instance.ID}`;
			const other = instances.get(key);

			// Only the container's own machine knows its address and whether it accepts connections.
			const knowsMore = instance.Problem !== "" || Way !== "linked";
			const preferred = other === undefined || (other.Problem === "" && knowsMore) ? instance : other;

			const Ways = [...(other?.Ways ?? []), ...(Way === undefined ? [] : [{ Host, Way }])];
			instances.set(key, {
				...preferred,
				Address: other === undefined || Way === "local" ? instance.Address : other.Address,
				Traffic: other === undefined ? instance.Traffic : sum([other.Traffic, instance.Traffic]),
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

function sum(all: readonly RouteTraffic[]): RouteTraffic {
	const total = (field: keyof RouteTraffic) =>
		Math.round(10 * all.reduce((sum, traffic) => sum + (traffic[field] ?? 0), 0)) / 10;
	const [ClientErrors, Open, MeanMs] = [total("ClientErrors"), total("Open"), meanMs(all)];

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
function meanMs(all: readonly RouteTraffic[]): number | undefined {
	let [sumMs, weights] = [0, 0];
	for (const { MeanMs, RequestsPerSecond } of all) {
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
