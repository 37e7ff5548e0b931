import { severity as apiSeverity, type HealthCounts } from "../protocol/api/index.ts";
import { type CheckFacts, type InstanceState, stateOfChecks } from "../protocol/api/instance-state.ts";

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

/**
 * Returns the state of a service from the number of its instances in each state. As in `disco status`, the service is
 * critical only if no instance can receive traffic. `hasLostInstances` means that some instances ran on a server that
 * has stopped responding.
 */
export function stateOfCounts(
	{ critical, warning, passing, maintenance, none, starting = 0, ejected = 0 }: Counts,
	hasLostInstances = false,
): State {
	if (critical > 0 && warning + passing + none + ejected === 0) return "critical";
	if (critical + warning + ejected > 0 || hasLostInstances) return "warning";
	if (starting > 0) return "starting";
	if (maintenance > 0) return "maintenance";
	return passing > 0 ? "passing" : "none";
}

/** Describes the health of a service: `10 of 12 healthy`, `1 of 3 warning`. */
export function describeCounts({
	critical,
	warning,
	passing,
	maintenance,
	none,
	starting = 0,
	ejected = 0,
}: Counts): string {
	const total = critical + warning + passing + maintenance + none + starting + ejected;
	if (none === total) return `${total} without checks`;
	if (starting === total) return `${total} starting`;
	if (critical === 0 && ejected > 0) return `${ejected} of ${total} ejected`;
	if (critical === 0 && warning > 0) return `${warning} of ${total} warning`;
	if (critical === 0 && starting > 0) return `${starting} of ${total} starting`;
	return `${passing + none} of ${total} healthy`;
}
