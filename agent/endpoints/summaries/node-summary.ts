import { type BriefNodeSummary, type HealthState, isMaintenanceCheck } from "../../../protocol/api/index.ts";
import { type CheckRecord, isStarting, type NodeInfoRecord } from "../../state/index.ts";
import { changedAtField, failureReason, nodeState } from "./health.ts";

/** Summarizes a node for disco's web UI. */
export function summarizeNode(
	{ node, services, checks }: NodeInfoRecord,
	changedMs: number | undefined,
): BriefNodeSummary {
	const nodeChecks = checks.filter(({ serviceId }) => serviceId === "");
	const isOnlyStarting = nodeState(nodeChecks.filter((check) => !isStarting(check))) !== nodeState(nodeChecks);
	const maintenance = nodeChecks.filter(({ checkId }) => isMaintenanceCheck(checkId));
	return Object.freeze({
		ID: node.id,
		Node: node.node,
		Address: node.address,
		Meta: node.meta,
		Status: nodeState(nodeChecks),
		...(isOnlyStarting && { Starting: true as const }),
		...changedAtField(changedMs),
		Reason: failureReason(maintenance) || failureReason(nodeChecks),
		ServiceCount: services.length,
		ServicesCritical: countCriticalServices(services, checks, nodeChecks),
	});
}

/** Counts the instances that are down because of their own checks or those of the node, and not just starting. */
function countCriticalServices(
	services: NodeInfoRecord["services"],
	checks: readonly CheckRecord[],
	nodeChecks: readonly CheckRecord[],
): number {
	const failingByService = new Map<string, CheckRecord[]>();
	for (const check of checks) {
		if (check.serviceId === "" || check.status === "passing" || isStarting(check)) continue;
		const serviceChecks = failingByService.get(check.serviceId);
		if (serviceChecks === undefined) failingByService.set(check.serviceId, [check]);
		else serviceChecks.push(check);
	}

	const decidedChecks = nodeChecks.filter((check) => !isStarting(check));
	const isNodePassing = decidedChecks.every(({ status }) => status === "passing");
	if (isNodePassing && failingByService.size === 0) return 0;

	const serviceState = (id: string): HealthState => nodeState([...decidedChecks, ...(failingByService.get(id) ?? [])]);
	return services.filter(({ id }) => serviceState(id) === "critical").length;
}
