import { groupBy } from "../lib/collections/group-by.ts";
import { listEjections } from "../protocol/api/instance-state.ts";
import type { Problem } from "../protocol/api/problems.ts";
import { isFailingTraffic, type RouteReport } from "../protocol/api/routes.ts";
import { isCrashCode, type Tool } from "../protocol/api/tools.ts";

/**
 * The kinds of faults, worst first. A route is `route-unserved` if it is down because none of its instances is in use,
 * although some may pass their checks, such as a standby.
 */
const kinds = ["route-down", "route-unserved", "ejected", "route-degraded", "crash-loop", "container-crashed"] as const;

/** A failure of a service that its checks do not show. */
export interface Fault {
	readonly service: string;
	readonly kind: (typeof kinds)[number];
	readonly reason: string;
	/** For a route or an ejection, since when the route has had a problem. */
	readonly since?: string | undefined;
	/** Set if all routes of the service are down. */
	readonly isTotal?: true;
	/** For a fault of a route, the number of instances that all routes of its service have together. */
	readonly routedCount?: number;
}

type Crash = Pick<Problem, "Code" | "Text" | "Reason" | "Services">;

/**
 * Returns the faults of each service, worst first: its routes whose instances fail, one for each ejected instance, and
 * its crashed containers. Other problems of a route, such as its certificate, are not the fault of its service.
 */
export function findFaults(
	routes: readonly RouteReport[],
	crashes: readonly Crash[],
): ReadonlyMap<string, readonly Fault[]> {
	const served = new Set(
		routes.flatMap(({ Service, State }) => (State === "ok" || State === "degraded" ? Service : [])),
	);
	const routedCounts = new Map<string, number>();
	for (const { Service, Total } of routes) routedCounts.set(Service, (routedCounts.get(Service) ?? 0) + Total);

	const ofRoutes = routes.flatMap((route): readonly Fault[] => {
		const kind = kindOfRouteFault(route);
		const { Service: service, Address, Problems, Since: since } = route;
		if (kind === undefined) return [];

		const routedCount = routedCounts.get(service) ?? 0;
		return [
			{
				service,
				kind,
				reason: Problems[0] ?? Address,
				since,
				routedCount,
				...(!served.has(service) && { isTotal: true }),
			},
		];
	});
	const ejectingSince = new Map(
		routes.flatMap(({ Service, Since, Instances }) =>
			Instances.some(({ Ejected }) => Ejected) ? [[Service, Since] as const] : [],
		),
	);
	const ofEjections = listEjections(routes).map(
		({ Service, Problem }): Fault => ({
			service: Service,
			kind: "ejected",
			reason: Problem,
			since: ejectingSince.get(Service),
		}),
	);
	const ofCrashes = crashes.flatMap(({ Code, Text, Reason = Text, Services = [] }) =>
		isCrashCode(Code) ? Services.map((service): Fault => ({ service, kind: Code, reason: Reason })) : [],
	);

	const all = [...ofRoutes, ...ofEjections, ...ofCrashes];
	return groupBy(
		all.sort((a, b) => kinds.indexOf(a.kind) - kinds.indexOf(b.kind)),
		({ service }) => service,
	);
}

function kindOfRouteFault({ State, Cause, Total }: RouteReport): Fault["kind"] | undefined {
	if (isFailingTraffic(Cause) || Cause === "unreachable") return State === "down" ? "route-down" : "route-degraded";

	const lacksInstance = Cause === "no-instance" || Cause === "check-failing" || isCrashCode(Cause);
	return State === "down" && Total > 0 && lacksInstance ? "route-unserved" : undefined;
}

/** Returns the crashes that the registrators announce, as the status lists them. */
export function listCrashes(tools: readonly Pick<Tool, "Problems">[]): readonly Crash[] {
	return tools
		.flatMap(({ Problems = [] }) => Problems)
		.flatMap(({ Code, Text, Instances = [] }) =>
			isCrashCode(Code) ? { Code, Text, Services: [...new Set(Instances.map(({ Service }) => Service))] } : [],
		);
}
