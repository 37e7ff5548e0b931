import {
	severity as apiSeverity,
	countStates as countApiStates,
	type HealthCounts,
	type HealthState,
	stateOfCheck as stateOfStatus,
	worstOf,
} from "../lib/api/index.ts";
import { awaitsFirstResult, type CheckFacts } from "../lib/catalog/instance-state.ts";

/**
 * The health of an object: `passing`, `warning`, `critical`, `maintenance`, or `none` if it has no checks. The API
 * calls a check without a result critical, but the UI shows it as `starting`.
 */
export type State = HealthState | "starting";

/** The sort order of the states, worst first. */
export const severity: Readonly<Record<State, number>> = {
	...apiSeverity,
	starting: (apiSeverity.maintenance + apiSeverity.passing) / 2,
};

/** How many instances are in each state. */
export type Counts = HealthCounts & { readonly starting?: number };

type Check = CheckFacts & { readonly ServiceID: string };

export function stateOfCheck(check: CheckFacts): State {
	return awaitsFirstResult(check) ? "starting" : stateOfStatus(check.CheckID, check.Status);
}

/** Returns the state of a node from its own checks. */
export function stateOfNode(checks: readonly Check[]): State {
	return worstState(checks, checks.length > 0);
}

/**
 * Returns the state of an instance, based on its own checks and those of its node. If only the node has checks and they
 * all pass, the state is `none`.
 */
export function stateOfInstance(checks: readonly Check[]): State {
	const hasOwnChecks = checks.some(({ ServiceID: service }) => service !== "");
	return worstState(checks, hasOwnChecks);
}

/** Returns the worst state of the checks. Starting outranks a warning, because it keeps all traffic away. */
function worstState(checks: readonly Check[], isChecked: boolean): State {
	const states = checks.map(stateOfCheck);
	const worst = worstOf(withoutStarting(states), isChecked);
	return states.includes("starting") && worst !== "critical" && worst !== "maintenance" ? "starting" : worst;
}

function withoutStarting(states: readonly State[]): readonly HealthState[] {
	return states.filter((state) => state !== "starting");
}

export function countStates(states: readonly State[]): Counts {
	const others = withoutStarting(states);
	return { ...countApiStates(others), starting: states.length - others.length };
}

/**
 * Returns the state of a service from the number of its instances in each state. As in `disco status`, the service is
 * critical only if no instance can receive traffic. `hasLostInstances` means that some instances ran on a server that
 * has stopped responding.
 */
export function stateOfCounts(
	{ critical, warning, passing, maintenance, none, starting = 0 }: Counts,
	hasLostInstances = false,
): State {
	if (critical > 0 && warning + passing + none === 0) return "critical";
	if (critical + warning > 0 || hasLostInstances) return "warning";
	if (maintenance > 0) return "maintenance";
	if (starting > 0 && passing + none === 0) return "starting";
	return passing > 0 ? "passing" : "none";
}

/** Describes the health of a service: `10 of 12 healthy`, `1 of 3 warning`. */
export function describeCounts({ critical, warning, passing, maintenance, none, starting = 0 }: Counts): string {
	const total = critical + warning + passing + maintenance + none + starting;
	if (none === total) return `${total} without checks`;
	if (starting === total) return `${total} starting`;
	if (critical === 0 && warning > 0) return `${warning} of ${total} warning`;
	return `${passing + none} of ${total} healthy`;
}
