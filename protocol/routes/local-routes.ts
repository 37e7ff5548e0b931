import type { RouteReport, ToolProblem } from "../api/index.ts";

/** The balancer's data directory in disco-edge. */
export const edgeBalancerDir = "/data/balancer";
/** The directory in which disco-edge keeps the sockets for a handover, including those of retired HAProxy masters. */
export const edgeHandoverDir = "/data/handover";

/**
 * The file in which the balancer saves its report. `disco routes` reads it when the agent cannot serve the report,
 * because a server that starts without a quorum cannot resolve tokens.
 */
export const localRoutesFile = "local-routes.json";

/** The content of `localRoutesFile`. */
export interface LocalRoutes {
	readonly Host: string;
	readonly Causes: readonly ToolProblem[];
	readonly Routes: readonly RouteReport[];
}
