import { isStartingCheck } from "../catalog/container-instances.ts";
import { type HealthState, type RouteReport, stateOfCheck as stateOfStatus, worstOf } from "./index.ts";

/**
 * The state in which the web UI and `disco services` show an instance. It refines the state of its checks:
 *
 * - `starting`: it gets no traffic only because a check has no result yet.
 * - `ejected`: no check is critical, but a balancer has taken it out of rotation.
 * - `unknown`: the data may be out of date.
 */
export type InstanceState = HealthState | "starting" | "ejected" | "unknown";

/** A check as the API returns it with `?brief`. */
export interface CheckFacts {
	readonly CheckID: string;
	readonly Status: string;
	readonly Output?: string;
	/** Set if the check awaits its first result. */
	readonly Starting?: true;
}

/** What is known about an instance apart from its checks. */
interface Circumstances {
	readonly isEjected?: boolean;
	/** Whether the checks were read from a cluster without a leader, or from an agent that no longer responds. */
	readonly isStale?: boolean;
}

/**
 * Returns the state of an instance, based on its own checks and those of its node. If only the node has checks and they
 * all pass, the state is `none`.
 */
export function stateOfInstance(
	checks: readonly (CheckFacts & { readonly ServiceID: string })[],
	{ isEjected = false, isStale = false }: Circumstances = {},
): InstanceState {
	if (isStale) return "unknown";

	const hasOwnChecks = checks.some(({ ServiceID }) => ServiceID !== "");
	const state = stateOfChecks(checks, hasOwnChecks);
	const isServing = state === "passing" || state === "warning" || state === "none";
	return isServing && isEjected ? "ejected" : state;
}

/** Returns the worst state of the checks. Starting outranks a warning, because it keeps all traffic away. */
export function stateOfChecks(checks: readonly CheckFacts[], isChecked = checks.length > 0): HealthState | "starting" {
	const decided = checks.filter((check) => !awaitsFirstResult(check));
	const states = decided.map(({ CheckID, Status }) => stateOfStatus(CheckID, Status));

	const worst = worstOf(states, isChecked);
	return decided.length < checks.length && worst !== "critical" && worst !== "maintenance" ? "starting" : worst;
}

/**
 * Returns whether a check is critical only because it has no result yet. Its agent records that, and Docker says it in
 * the output of a HEALTHCHECK. An empty output means nothing, because a check can fail silently.
 */
export function awaitsFirstResult({ CheckID, Status, Output = "", Starting }: CheckFacts): boolean {
	return (
		Status === "critical" && (Starting === true || (Output !== "" && isStartingCheck({ CheckID, Status, Output })))
	);
}

/** An instance that a balancer has taken out of rotation. */
export interface Ejection {
	readonly Service: string;
	readonly Node: string;
	readonly ID: string;
	readonly Problem: string;
}

/** Lists each ejected instance once, even if it has several routes. Those whose checks fail too are left out. */
export function listEjections(routes: readonly Pick<RouteReport, "Service" | "Instances">[]): readonly Ejection[] {
	const all = routes.flatMap(({ Service, Instances }) =>
		Instances.filter(({ Ejected, State }) => Ejected && State !== "critical").map(({ Node, ID, Problem }) => ({
			Service,
			Node,
			ID,
			Problem,
		})),
	);
	return [...new Map(all.map((each) => [`${each.Node}\t${each.ID}`, each])).values()];
}
