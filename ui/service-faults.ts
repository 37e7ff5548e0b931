import type { Problem, RouteReport } from "../protocol/api/index.ts";
import { isFailingTraffic } from "../protocol/routes/incidents.ts";
import { type State, severity } from "./health.ts";
import type { ServiceState } from "./situation.ts";

/** A failure of a service that its checks do not show. */
export interface Fault {
	readonly service: string;
	readonly state: State;
	/** A few words that replace the count of healthy instances. */
	readonly health: string;
	readonly reason: string;
}

/**
 * Finds the routes whose instances fail, and the crashed containers, worst first. Other problems of a route, such as
 * its certificate, are not the fault of its service.
 */
export function findFaults(routes: readonly RouteReport[], problems: readonly Problem[]): readonly Fault[] {
	const ofRoutes = routes
		.filter(({ Cause }) => isFailingTraffic(Cause) || Cause === "unreachable")
		.map(
			({ Service, State, Address, Problems: [reason = Address] }): Fault => ({
				service: Service,
				state: State === "down" ? "critical" : "warning",
				health: `Route ${State}`,
				reason,
			}),
		);

	const crashes = problems.flatMap(({ Code, Text, Reason = Text, Services = [] }) =>
		Services.map(
			(service): Fault => ({
				service,
				state: "warning",
				health: Code === "crash-loop" ? "Crash loop" : "Container crashed",
				reason: Reason,
			}),
		),
	);
	return [...ofRoutes, ...crashes].sort((a, b) => severity[a.state] - severity[b.state]);
}

/** Shows a service's worst fault instead of its checks, if it is worse than them. */
export function withFaults<Shown extends Pick<ServiceState, "state" | "health">>(
	shown: Shown,
	[worst]: readonly Fault[] = [],
): Shown {
	if (worst === undefined || severity[worst.state] >= severity[shown.state]) return shown;
	return { ...shown, state: worst.state, health: worst.health, reason: worst.reason };
}
