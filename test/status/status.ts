import type { ClusterStatus, RouteReport, Tool } from "../../protocol/api/index.ts";
import { mergeRoutes } from "../../protocol/routes/index.ts";
import type { Facts } from "../../status/facts.ts";
import { withRunningDeployments } from "../../status/planned/deployments.ts";
import { buildStatus } from "../../status/status.ts";
import { healthy } from "../../status/testing/facts.ts";

const exitCodes = { ok: 0, unknown: 1, warning: 1, failure: 2 } as const;

/** Returns the result of `disco status` for a healthy server with these changes, whose balancer reports `Routes`. */
export function judge(change: Partial<Facts>, Routes: readonly RouteReport[] = []): ClusterStatus {
	const balancer = { Name: "b", Node: "n1", Host: "n1", StartedAt: "2025-01-01", Ready: true, Files: [], Routes };
	const tools = [balancer as unknown as Tool];
	const facts = withRunningDeployments({ ...healthy, tools, balancers: tools, routes: mergeRoutes(tools), ...change });
	return { ...buildStatus(facts, Date.UTC(2026, 0, 1)), Routes: facts.routes };
}

export function describeStatus({ Status, Counts }: ClusterStatus): string {
	return `status: exit ${exitCodes[Status]}, ${Object.keys(Counts).sort().join(", ") || "no problem"}`;
}
