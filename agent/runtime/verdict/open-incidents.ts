import type { MergedRoute, RouteTraffic, Tool } from "../../../lib/api/index.ts";
import { shortInstanceName } from "../../../lib/catalog/instance-name.ts";
import { type Incident, incidentKey, isFoundByTraffic } from "../../../lib/routes/incidents.ts";
import { compareRoutes } from "../../../lib/routes/index.ts";

/** A restarted balancer gets this long to rediscover a failure before successful requests can end the incident. */
const rediscoveryMs = 30_000;

export interface Reporting {
	readonly balancers: readonly Pick<Tool, "Node" | "StartedAt" | "Ready">[];
	/** Returns whether a node without a balancer is expected to have one again. */
	readonly isMissed: (node: string) => boolean;
	readonly nowMs: number;
}

/**
 * Applies the recorded incidents to the routes. A problem takes the start time of its incident. A problem that is
 * absent only because the balancers that reported it have restarted or stopped reporting is kept.
 */
export function withIncidents(
	routes: readonly MergedRoute[],
	incidents: ReadonlyMap<string, Incident>,
	reporting: Reporting,
): readonly MergedRoute[] {
	if (incidents.size === 0) return routes;

	const amended = routes.map((route) => {
		const incident = route.State === "refused" ? undefined : incidents.get(incidentKey(route));
		return incident === undefined ? route : withIncident(route, incident, reporting);
	});
	return amended.sort(compareRoutes);
}

function withIncident(route: MergedRoute, incident: Incident, reporting: Reporting): MergedRoute {
	if (incident.EndedAt !== undefined) return route;

	const isReported = route.State === "down" || (incident.State === "degraded" && isIncident(route));
	if (isReported) {
		if (hasGotCertificate(route, incident)) return route;

		const isEarlier = route.State === incident.State && !(route.Since !== undefined && route.Since < incident.Since);
		return isEarlier ? { ...route, Since: incident.Since } : route;
	}

	const unconfirmed = isIncident(route) ? undefined : explainUnconfirmed(route, incident, reporting);
	if (unconfirmed === undefined) return route;

	return {
		...route,
		State: unconfirmed.mayBeDown ? incident.State : "degraded",
		Problems: [`${incident.Text}; ${unconfirmed.text}`, ...route.Problems],
		...(incident.Cause && { Cause: incident.Cause }),
		Since: incident.Since,
		IsUnconfirmed: true,
	};
}

/** Returns whether the incident was about a certificate, and the route now has another problem. */
export function hasGotCertificate(route: MergedRoute, incident: Incident): boolean {
	return incident.Cause === "certificate" && route.Cause !== "certificate";
}

/** Returns whether a route's problem affects visitors, or would if no instance had been ejected. */
export function isIncident({ State, Cause, Balancers, Instances }: MergedRoute): boolean {
	if (State === "ok" || State === "refused") return false;
	return (
		isFoundByTraffic(Cause) ||
		Balancers.some((balancer) => balancer.State === "down") ||
		Instances.some(({ Ejected }) => Ejected)
	);
}

/** Returns why an incident may still be ongoing although no balancer reports it, or undefined if it has ended. */
function explainUnconfirmed(route: MergedRoute, incident: Incident, { balancers, isMissed, nowMs }: Reporting) {
	const { Reporters, Cause, Since } = incident;
	const nodes = Reporters.map(({ Node }) => Node);
	const successors = balancers.filter(({ Node, Ready }) => Ready && nodes.includes(Node));
	const reporterName = `the balancer on ${nodes.join(", ")}`;

	// A balancer process that has seen the problem stops reporting it only after a success.
	const isWithdrawn = successors.some(({ Node, StartedAt }) =>
		Reporters.some((reporter) => reporter.Node === Node && reporter.StartedAt === StartedAt),
	);
	if (isWithdrawn || nodes.length === 0) return undefined;

	if (successors.length === 0) {
		const isAwaited = nodes.some((node) => isMissed(node) || balancers.some(({ Node }) => Node === node));
		const mayBeDown = isFoundByTraffic(Cause) && !hasRecovered(route, incident, Date.parse(Since));
		return isAwaited || mayBeDown ? { text: `${reporterName} has stopped reporting since then`, mayBeDown } : undefined;
	}

	if (!isFoundByTraffic(Cause)) return undefined;
	const restartMs = Math.max(...successors.map(({ StartedAt }) => Date.parse(StartedAt)));
	if (nowMs - restartMs >= rediscoveryMs && hasRecovered(route, incident, restartMs)) return undefined;
	return {
		text: `${reporterName} has restarted since then, and no request or probe has confirmed recovery yet`,
		mayBeDown: true,
	};
}

/** Returns whether visitors have been served since `afterMs`, including by the ejected instances that still exist. */
function hasRecovered({ ServedAt, Traffic, Instances }: MergedRoute, { Ejected }: Incident, afterMs: number): boolean {
	const suspects = Instances.filter((instance) => Ejected.includes(shortInstanceName(instance)));
	if (Ejected.length > 0) return suspects.every((instance) => mostlySucceeds(instance.Traffic));

	// Balancers up to 0.5.0 report only counts.
	if (ServedAt !== undefined) return Date.parse(ServedAt) > afterMs;
	return mostlySucceeds({ ...Traffic, Requests: Traffic.Requests - (Traffic.ClientErrors ?? 0) });
}

function mostlySucceeds({ Requests, Errors, Open = 0 }: RouteTraffic): boolean {
	return Requests - Open > 2 * Errors;
}
