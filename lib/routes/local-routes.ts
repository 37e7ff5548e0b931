import type { RouteReport, ToolProblem } from "../api/index.ts";

/** The balancer's data directory in disco-edge. */
export const edgeBalancerDir = "/data/balancer";

/**
 * A server that starts without a quorum cannot resolve tokens, so `disco routes` then reads the balancer's report from
 * this file.
 */
export const localRoutesFile = "local-routes.json";

export interface LocalRoutes {
	readonly Host: string;
	readonly Causes: readonly ToolProblem[];
	readonly Routes: readonly RouteReport[];
}
