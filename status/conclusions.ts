/** Draws conclusions from a finished status, for the programs that read one. */

import type { ClusterStatus, Problem, ProblemCode } from "../protocol/api/problems.ts";

/** If the status has any of these problems, it may be missing a balancer's routes. */
const codesThatHideRoutes: readonly ProblemCode[] = [
	"starting",
	"routes-unknown",
	"balancer-missing",
	"balancer-not-ready",
];

export function hasLeader({ Counts, Overview }: ClusterStatus): boolean {
	return Counts["no-leader"] === undefined && Overview?.Leader !== "";
}

/**
 * Returns whether the status's routes may be incomplete. If so, a route problem that is absent from the status has not
 * necessarily ended; it may be that no balancer is reporting it. The status must have been requested with `?routes`.
 */
export function mayHideRoutes({ Counts, Balancers, Routes = [] }: ClusterStatus): boolean {
	if (Balancers?.length === 0 || codesThatHideRoutes.some((code) => Counts[code] !== undefined)) return true;

	// A balancer shortens a long report by dropping healthy routes first. So failing routes can be missing only if no
	// healthy route is left.
	const isTruncated = Balancers?.some(({ RoutesLeftOut }) => RoutesLeftOut > 0) === true;
	return isTruncated && Routes.every(({ State }) => State !== "ok");
}

/**
 * Returns whether a status has nothing to follow up. Time alone can change any other status, for example when a start
 * takes too long, or when a problem has lasted long enough for an incident.
 */
export function isSettled({ Status, Routes = [] }: ClusterStatus): boolean {
	return Status === "ok" && Routes.every(({ State }) => State === "ok");
}

/**
 * Returns the problems that the status shows, and from which it takes its headline and its level. Details are left out,
 * because other problems cover them. However, checks and services are read at slightly different times, so the covering
 * problem may be missing. If there are only details, they are shown instead.
 */
export function selectShownProblems(problems: readonly Problem[]): readonly Problem[] {
	const mainProblems = problems.filter(({ IsDetail }) => !IsDetail);
	return mainProblems.length > 0 ? mainProblems : problems;
}
