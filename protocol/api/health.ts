import type { CheckStatus } from "./catalog.ts";
import { isMaintenanceCheck } from "./maintenance.ts";

/**
 * The health of a check, an instance, a node or a service. `none` means that there are no checks, which counts as
 * healthy.
 */
export type HealthState = CheckStatus | "maintenance" | "none";

/** How many instances are in each state. */
export type HealthCounts = Readonly<Record<HealthState, number>>;

/** The sort order of the states, worst first. */
export const severity: Readonly<Record<HealthState, number>> = {
	critical: 0,
	warning: 1,
	maintenance: 2,
	passing: 3,
	none: 4,
};

/** The maximum length of the reason that `reasonOfCheck` returns. */
const reasonLengthMax = 160;

/** Returns the state of a check. A critical check that represents maintenance mode has the state `maintenance`. */
export function stateOfCheck(checkId: string, status: string): HealthState {
	if (status === "passing" || status === "warning") return status;
	return isMaintenanceCheck(checkId) ? "maintenance" : "critical";
}

/**
 * Returns the state of an instance or a node, which is the worst state of its checks. Maintenance overrides the other
 * states, because it is intentional. If no check is failing, the state is `passing`, or `none` if `isChecked` is false.
 * Pass false for an instance that has no checks of its own, only those of its node.
 */
export function worstOf(states: readonly HealthState[], isChecked = states.length > 0): HealthState {
	if (states.includes("maintenance")) return "maintenance";
	if (states.includes("critical")) return "critical";
	if (states.includes("warning")) return "warning";
	return isChecked ? "passing" : "none";
}

/**
 * Returns the state of a service: critical if more instances are down than up, and warning if some are down or have a
 * warning. Instances in maintenance count only if no other instance is critical, warning or passing.
 */
export function stateOfService({ critical, warning, passing, maintenance, none }: HealthCounts): HealthState {
	if (critical > passing + warning + none) return "critical";
	if (critical + warning > 0) return "warning";
	if (passing > 0) return "passing";
	return maintenance > 0 ? "maintenance" : "none";
}

/** Counts how often each state occurs. */
export function countStates(states: Iterable<HealthState>): HealthCounts {
	const counts = { critical: 0, warning: 0, passing: 0, maintenance: 0, none: 0 };
	for (const each of states) counts[each] += 1;
	return counts;
}

/**
 * Returns the first line of a check's output, which usually explains the failure. Falls back to the notes, then to the
 * name.
 */
export function reasonOfCheck(output: string, notes: string, name: string): string {
	const line = output.trimStart().split(/[\r\n]/, 1)[0] ?? "";
	return (line.trimEnd() || notes || name).slice(0, reasonLengthMax);
}
