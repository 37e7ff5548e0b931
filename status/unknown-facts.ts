import type { ClusterStatus, ProblemCode } from "../protocol/api/problems.ts";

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
