import type { RouteReport, Tool, Verdict } from "../../lib/api/index.ts";
import type { Facts } from "../../lib/api/verdict/facts.ts";
import { withRunningDeployments } from "../../lib/api/verdict/planned/deployments.ts";
import { healthy } from "../../lib/api/verdict/testing/facts.ts";
import { buildVerdict } from "../../lib/api/verdict/verdict.ts";
import { mergeRoutes } from "../../lib/routes/index.ts";

const exitCodes = { ok: 0, unknown: 1, warning: 1, failure: 2 } as const;

/** Returns the verdict of `disco status` for a healthy server with these changes, whose balancer reports `Routes`. */
export function judge(change: Partial<Facts>, Routes: readonly RouteReport[] = []): Verdict {
	const balancer = { Name: "b", Node: "n1", Host: "n1", StartedAt: "2025-01-01", Ready: true, Files: [], Routes };
	const tools = [balancer as unknown as Tool];
	const facts = withRunningDeployments({ ...healthy, tools, balancers: tools, routes: mergeRoutes(tools), ...change });
	return { ...buildVerdict(facts, Date.UTC(2026, 0, 1)), Routes: facts.routes };
}

export function describeStatus({ Status, Counts }: Verdict): string {
	return `status: exit ${exitCodes[Status]}, ${Object.keys(Counts).sort().join(", ") || "no problem"}`;
}
