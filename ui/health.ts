import {
	type HealthCheck,
	type HealthCounts,
	type HealthState,
	stateOfCheck as stateOfStatus,
	worstOf,
} from "../lib/api/index.ts";

/** The health of an object: `passing`, `warning`, `critical`, `maintenance`, or `none` if it has no checks. */
export type State = HealthState;

type Check = Pick<HealthCheck, "CheckID" | "Status" | "ServiceID">;

export function stateOfCheck({ CheckID: id, Status: status }: Pick<Check, "CheckID" | "Status">): State {
	return stateOfStatus(id, status);
}

/** Returns the state of a node from its own checks. */
export function stateOfNode(checks: readonly Check[]): State {
	return worstOf(checks.map(stateOfCheck));
}

/**
 * Returns the state of an instance, based on its own checks and those of its node. If only the node has checks and they
 * all pass, the state is `none`.
 */
export function stateOfInstance(checks: readonly Check[]): State {
	const hasOwnChecks = checks.some(({ ServiceID: service }) => service !== "");
	return worstOf(checks.map(stateOfCheck), hasOwnChecks);
}

/**
 * Returns the state of a service from the number of its instances in each state. As in `disco status`, the service is
 * critical only if no instance can receive traffic. `hasLostInstances` means that some instances ran on a server that
 * has stopped responding.
 */
export function stateOfCounts(
	{ critical, warning, passing, maintenance, none }: HealthCounts,
	hasLostInstances = false,
): State {
	if (critical > 0 && warning + passing + none === 0) return "critical";
	if (critical + warning > 0 || hasLostInstances) return "warning";
	if (maintenance > 0) return "maintenance";
	return passing > 0 ? "passing" : "none";
}

/** Describes the health of a service: `10 of 12 healthy`, `1 of 3 warning`. */
export function describeCounts({ critical, warning, passing, maintenance, none }: HealthCounts): string {
	const total = critical + warning + passing + maintenance + none;
	if (none === total) return `${total} without checks`;
	if (critical === 0 && warning > 0) return `${warning} of ${total} warning`;
	return `${passing + none} of ${total} healthy`;
}
