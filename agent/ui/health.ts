import {
	type HealthCheck,
	type HealthCounts,
	type HealthState,
	stateOfCheck as stateOfStatus,
	worstOf,
} from "../../lib/api/index.ts";

export type State = HealthState;

type Check = Pick<HealthCheck, "CheckID" | "Status" | "ServiceID">;

export function stateOfCheck({ CheckID: id, Status: status }: Pick<Check, "CheckID" | "Status">): State {
	return stateOfStatus(id, status);
}

/** Returns the state of a node from its own checks. */
export function stateOfNode(checks: readonly Check[]): State {
	return worstOf(checks.map(stateOfCheck));
}

/** Returns the state of an instance, based on its own checks and those of its node. */
export function stateOfInstance(checks: readonly Check[]): State {
	return worstOf(
		checks.map(stateOfCheck),
		checks.some(({ ServiceID: service }) => service !== ""),
	);
}

/**
 * Returns the state of a service. As in `disco status`, it is down only if no instance can receive traffic. `hasLost`
 * means that some of its instances were lost with a server.
 */
export function stateOfCounts({ critical, warning, passing, maintenance, none }: HealthCounts, hasLost = false): State {
	if (critical > 0 && warning + passing + none === 0) return "critical";
	if (critical + warning > 0 || hasLost) return "warning";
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
