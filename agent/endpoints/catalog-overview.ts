import { compareUtf8 } from "../../lib/json/index.ts";
import type { CheckRecord, InstanceRecord, NodeInfoRecord } from "../state/index.ts";

/** Counts nodes, instances or checks by their health. */
export interface HealthCount {
	/** Name of the service or check. Empty for the count of all nodes. */
	readonly name: string;
	readonly total: number;
	readonly passing: number;
	readonly warning: number;
	readonly critical: number;
}

/** Health of the whole catalog. */
export interface CatalogOverview {
	/** A single count for all nodes, or empty if there are no nodes. */
	readonly nodes: readonly HealthCount[];
	/** One count for each service name. */
	readonly services: readonly HealthCount[];
	/** One count for each check name. */
	readonly checks: readonly HealthCount[];
}

type Status = "passing" | "warning" | "critical";
type Counts = { -readonly [Key in keyof HealthCount]: HealthCount[Key] };

/**
 * Returns a function that computes the catalog overview, counting as Consul was observed to: an instance's health
 * depends only on its own checks, and a node's health only on its node-level checks. An instance or node without checks
 * is passing. The function caches its counts, and examines only the nodes and services that have changed since the last
 * call.
 */
export function createOverviewCounter(): (
	services: readonly (readonly InstanceRecord[])[],
	nodes: readonly NodeInfoRecord[],
) => CatalogOverview {
	let countedNodes: readonly NodeInfoRecord[] = [];
	const allNodes = newCounts("");
	const checkCountsByName = new Map<string, Counts>();
	let last: { readonly services: unknown; readonly overview: CatalogOverview } | undefined;

	/** Adds a node and its checks to the counts (`delta` 1), or removes them (`delta` -1). */
	function countNode(node: NodeInfoRecord, delta: 1 | -1): void {
		const nodeChecks = node.checks.filter(({ serviceId }) => serviceId === "");
		addToCounts(allNodes, worstStatus(nodeChecks), delta);

		for (const { name, status } of node.checks) {
			const counts = checkCountsByName.get(name) ?? newCounts(name);
			checkCountsByName.set(name, counts);
			addToCounts(counts, status, delta);
			if (counts.total === 0) checkCountsByName.delete(name);
		}
	}

	/** Compares the nodes with the previous list by position. An unchanged node is the same object, so it is skipped. */
	function updateNodeCounts(nodes: readonly NodeInfoRecord[]): void {
		for (let at = 0; at < Math.max(countedNodes.length, nodes.length); at++) {
			const previous = countedNodes[at];
			const current = nodes[at];
			if (previous === current) continue;
			if (previous !== undefined) countNode(previous, -1);
			if (current !== undefined) countNode(current, 1);
		}
		countedNodes = nodes;
	}

	return (services, nodes) => {
		if (last?.services === services && countedNodes === nodes) return last.overview;

		updateNodeCounts(nodes);

		// Copy the counts, because later calls modify them.
		const checks = [...checkCountsByName.values()].map((counts) => ({ ...counts }));
		const overview = {
			nodes: nodes.length === 0 ? [] : [{ ...allNodes }],
			services: services.map(countInstances),
			checks: checks.sort((a, b) => compareUtf8(a.name, b.name)),
		};

		last = { services, overview };
		return overview;
	};
}

const serviceCountCache = new WeakMap<readonly InstanceRecord[], HealthCount>();

/** Counts the instances of a service. The result is cached until the service changes. */
function countInstances(instances: readonly InstanceRecord[]): HealthCount {
	const cached = serviceCountCache.get(instances);
	if (cached !== undefined) return cached;

	const counts = newCounts(instances[0]?.service.service ?? "");
	for (const instance of instances) {
		const serviceChecks = instance.checks.filter(({ serviceId }) => serviceId !== "");
		addToCounts(counts, worstStatus(serviceChecks), 1);
	}

	serviceCountCache.set(instances, counts);
	return counts;
}

function newCounts(name: string): Counts {
	return { name, total: 0, passing: 0, warning: 0, critical: 0 };
}

function addToCounts(counts: Counts, status: string, delta: 1 | -1): void {
	counts.total += delta;
	if (isStatus(status)) counts[status] += delta;
}

function isStatus(status: string): status is Status {
	return status === "passing" || status === "warning" || status === "critical";
}

/** Returns the worst status among the checks, or `passing` if there are none. */
function worstStatus(checks: readonly Pick<CheckRecord, "status">[]): Status {
	if (checks.some(({ status }) => status === "critical")) return "critical";
	return checks.some(({ status }) => status === "warning") ? "warning" : "passing";
}
