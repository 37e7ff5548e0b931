import type { BriefNodeSummary, HealthState } from "../../../lib/api/index.ts";
import type { CheckRecord, NodeInfoRecord } from "../../state/index.ts";
import { changedAt, nodeState, reasonOf } from "./health.ts";

/** Summarizes a node for disco's own pages. */
export function digestOfNode(
	{ node, services, checks }: NodeInfoRecord,
	changedMs: number | undefined,
): BriefNodeSummary {
	const own = checks.filter(({ serviceId }) => serviceId === "");
	return Object.freeze({
		ID: node.id,
		Node: node.node,
		Address: node.address,
		Meta: node.meta,
		Status: nodeState(own),
		...changedAt(changedMs),
		Reason: reasonOf(own),
		ServiceCount: services.length,
		ServicesCritical: criticalServices(services, checks, own),
	});
}

/** Counts the instances that are down because of their own checks or those of the node. */
function criticalServices(
	services: NodeInfoRecord["services"],
	checks: readonly CheckRecord[],
	own: readonly CheckRecord[],
): number {
	const failing = new Map<string, CheckRecord[]>();
	for (const check of checks) {
		if (check.serviceId === "" || check.status === "passing") continue;
		const known = failing.get(check.serviceId);
		if (known === undefined) failing.set(check.serviceId, [check]);
		else known.push(check);
	}

	const isNodePassing = own.every(({ status }) => status === "passing");
	if (isNodePassing && failing.size === 0) return 0;

	const stateOf = (id: string): HealthState => nodeState([...own, ...(failing.get(id) ?? [])]);
	return services.filter(({ id }) => stateOf(id) === "critical").length;
}
