import { severity as apiSeverity, type HealthCounts } from "../protocol/api/index.ts";
import { type CheckFacts, type InstanceState, stateOfChecks } from "../protocol/api/instance-state.ts";
import { type Circumstances, classifyService, findDecisiveFault } from "../status/service-rows.ts";

/** The state of a check, an instance, a node, a service or a route. Only instances are `ejected`. */
export type State = InstanceState;

/** The sort order of the states, worst first. */
export const severity: Readonly<Record<State, number>> = {
	...apiSeverity,
	ejected: (apiSeverity.critical + apiSeverity.warning) / 2,
	starting: (apiSeverity.maintenance + apiSeverity.passing) / 2,
	unknown: (apiSeverity.maintenance + apiSeverity.passing) / 2,
};

/** How many instances are in each state. */
export type Counts = HealthCounts & Readonly<Partial<Record<State, number>>>;

export function stateOfCheck(check: CheckFacts): State {
	return stateOfChecks([check]);
}

export function countStates(states: readonly State[]): Counts {
	const counts = { critical: 0, warning: 0, passing: 0, maintenance: 0, none: 0, starting: 0, ejected: 0, unknown: 0 };
	for (const state of states) counts[state]++;
	return counts;
}

const serviceStates = { DOWN: "critical", degraded: "warning", starting: "starting", maint: "maintenance" } as const;

export const faultLabels = {
	"route-down": "Route down",
	"route-unserved": "Route down",
	"route-degraded": "Route degraded",
	"crash-loop": "Crash loop",
	"container-crashed": "Container crashed",
} as const;

/**
 * Returns a service's state and a few words about it, from the number of its instances in each state. If a fault makes
 * the state worse than the checks do, the result has its reason and time too.
 */
export function describeService(
	counts: Counts,
	circumstances: Circumstances = {},
): { readonly state: State; readonly health: string; readonly reason?: string; readonly since?: string | undefined } {
	const { critical, warning, passing, maintenance, none, starting = 0, ejected = 0 } = counts;
	const summary = {
		InstanceCount: critical + warning + passing + maintenance + none + starting + ejected,
		InstancesCritical: critical + starting,
		InstancesStarting: starting,
		InstancesWarning: warning,
		InstancesMaintenance: maintenance,
	};

	const shared = classifyService(summary, circumstances);
	const healthy = passing > 0 ? "passing" : "none";
	const state = shared === "healthy" ? healthy : serviceStates[shared];

	const fault = findDecisiveFault(summary, circumstances);
	if (fault === undefined || fault.kind === "ejected") return { state, health: describeCounts(counts) };
	return { state, health: faultLabels[fault.kind], reason: fault.reason, since: fault.since };
}

/** Describes the health of a service: `10 of 12 healthy`, `1 of 3 warning`. */
function describeCounts({ critical, warning, passing, maintenance, none, starting = 0, ejected = 0 }: Counts): string {
	const total = critical + warning + passing + maintenance + none + starting + ejected;
	if (none === total) return `${total} without checks`;
	if (starting === total) return `${total} starting`;
	if (critical === 0 && ejected > 0) return `${ejected} of ${total} ejected`;
	if (critical === 0 && warning > 0) return `${warning} of ${total} warning`;
	if (critical === 0 && starting > 0) return `${starting} of ${total} starting`;
	return `${passing + none} of ${total} healthy`;
}
