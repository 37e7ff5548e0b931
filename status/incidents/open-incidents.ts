import type { MergedRoute, RouteTraffic, Tool } from "../../protocol/api/index.ts";
import { shortInstanceName } from "../../protocol/catalog/instance-name.ts";
import { type Incident, incidentKey, isDetectedFromTraffic } from "../../protocol/routes/incidents.ts";
import { compareRoutes } from "../../protocol/routes/index.ts";

/** A restarted balancer gets this long to rediscover a failure before successful requests can end the incident. */
const rediscoveryMs = 30_000;

/** The current state of the balancers that report on routes. */
export interface BalancerStatus {
	readonly balancers: readonly Pick<Tool, "Node" | "StartedAt" | "Ready">[];
	/** Returns whether a node that currently has no balancer is expected to have one again. */
	readonly isBalancerExpected: (node: string) => boolean;
	readonly nowMs: number;
}

/**
 * Amends the routes that the balancers report with the stored incidents, which survive restarts of the balancers. A
 * reported problem gets the start time of its incident. A problem that is no longer reported only because its balancers
 * have restarted or gone silent is added back, marked as unconfirmed.
 */
export function withIncidents(
	routes: readonly MergedRoute[],
	incidents: ReadonlyMap<string, Incident>,
	balancerStatus: BalancerStatus,
): readonly MergedRoute[] {
	if (incidents.size === 0) return routes;

	const amended = routes.map((route) => {
		const incident = route.State === "refused" ? undefined : incidents.get(incidentKey(route));
		return incident === undefined ? route : withIncident(route, incident, balancerStatus);
	});
	return amended.sort(compareRoutes);
}

function withIncident(route: MergedRoute, incident: Incident, balancerStatus: BalancerStatus): MergedRoute {
	if (incident.EndedAt !== undefined) return route;

	const isReported = route.State === "down" || (incident.State === "degraded" && isIncident(route));
	if (isReported) {
		if (isCertificateResolved(route, incident)) return route;

		const beganBeforeIncident = route.Since !== undefined && route.Since < incident.Since;
		const usesIncidentStart = route.State === incident.State && !beganBeforeIncident;
		return usesIncidentStart ? { ...route, Since: incident.Since } : route;
	}

	const unconfirmed = isIncident(route) ? undefined : explainUnconfirmed(route, incident, balancerStatus);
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

/** Returns whether the incident was about a missing certificate, and the route no longer has that problem. */
export function isCertificateResolved(route: MergedRoute, incident: Incident): boolean {
	return incident.Cause === "certificate" && route.Cause !== "certificate";
}

/** Returns whether a route's problem affects visitors, or would if no instance had been ejected. */
export function isIncident({ State, Cause, Balancers, Instances }: MergedRoute): boolean {
	if (State === "ok" || State === "refused") return false;
	return (
		isDetectedFromTraffic(Cause) ||
		Balancers.some((balancer) => balancer.State === "down") ||
		Instances.some(({ Ejected }) => Ejected)
	);
}

/**
 * Returns why an incident may still be ongoing although no balancer reports it, or undefined if it has ended. In the
 * result, `mayBeDown` means that visitors may still be affected.
 */
function explainUnconfirmed(
	route: MergedRoute,
	incident: Incident,
	{ balancers, isBalancerExpected, nowMs }: BalancerStatus,
) {
	const { Reporters, Cause, Since } = incident;
	const nodes = Reporters.map(({ Node }) => Node);
	const readyBalancers = balancers.filter(({ Node, Ready }) => Ready && nodes.includes(Node));
	const reporterName = `the balancer on ${nodes.join(", ")}`;

	// If the same balancer process that reported the problem is still running, the problem is over, because a balancer
	// stops reporting one only after a success.
	const isWithdrawn = readyBalancers.some(({ Node, StartedAt }) =>
		Reporters.some((reporter) => reporter.Node === Node && reporter.StartedAt === StartedAt),
	);
	if (isWithdrawn || nodes.length === 0) return undefined;

	// No balancer is ready on the nodes that reported the problem.
	if (readyBalancers.length === 0) {
		const isAwaited = nodes.some((node) => isBalancerExpected(node) || balancers.some(({ Node }) => Node === node));
		const mayBeDown = isDetectedFromTraffic(Cause) && !hasRecovered(route, incident, Date.parse(Since));
		return isAwaited || mayBeDown ? { text: `${reporterName} has stopped reporting since then`, mayBeDown } : undefined;
	}

	// The balancer has restarted. It detects most causes again by itself, but those that show only in requests need
	// traffic.
	if (!isDetectedFromTraffic(Cause)) return undefined;
	const restartMs = Math.max(...readyBalancers.map(({ StartedAt }) => Date.parse(StartedAt)));
	if (nowMs - restartMs >= rediscoveryMs && hasRecovered(route, incident, restartMs)) return undefined;
	return {
		text: `${reporterName} has restarted since then, and no request or probe has confirmed recovery yet`,
		mayBeDown: true,
	};
}

/**
 * Returns whether the route works again. If instances were ejected, all of them that still exist must mostly succeed.
 * Otherwise a visitor must have been served since `afterMs`.
 */
function hasRecovered({ ServedAt, Instances }: MergedRoute, { Ejected }: Incident, afterMs: number): boolean {
	const ejectedInstances = Instances.filter((instance) => Ejected.includes(shortInstanceName(instance)));
	if (Ejected.length > 0) return ejectedInstances.every((instance) => mostlySucceeds(instance.Traffic));

	return ServedAt !== undefined && Date.parse(ServedAt) > afterMs;
}

/** Returns whether more than half of the completed requests succeeded. */
function mostlySucceeds({ Requests, Errors, Open = 0 }: RouteTraffic): boolean {
	return Requests - Open > 2 * Errors;
}
