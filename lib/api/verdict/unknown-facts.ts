import type { ProblemCode, Verdict } from "../problems.ts";

/** With any of these problems, a balancer's routes are missing from the verdict. */
const codesThatHideRoutes: readonly ProblemCode[] = [
	"starting",
	"routes-unknown",
	"balancer-missing",
	"balancer-not-ready",
];

export function hasLeader({ Counts, Overview }: Verdict): boolean {
	return Counts["no-leader"] === undefined && Overview?.Leader !== "";
}

/**
 * Returns whether a route's problem may be missing from the verdict merely because no balancer is reporting it. The
 * verdict must have been requested with routes.
 */
export function mayHideRoutes({ Counts, Balancers, Routes = [] }: Verdict): boolean {
	if (Balancers?.length === 0 || codesThatHideRoutes.some((code) => Counts[code] !== undefined)) return true;

	// When a report is too long, the healthy routes are dropped before any failing route.
	const isTruncated = Balancers?.some(({ RoutesLeftOut }) => RoutesLeftOut > 0) === true;
	return isTruncated && Routes.every(({ State }) => State !== "ok");
}
