import type { ProblemCode, Verdict } from "../problems.ts";

/** With these, the routes of a balancer are missing from the verdict. */
const hidingRoutes: readonly ProblemCode[] = ["starting", "routes-unknown", "balancer-missing", "balancer-not-ready"];

export function hasLeader({ Counts, Overview }: Verdict): boolean {
	return Counts["no-leader"] === undefined && Overview?.Leader !== "";
}

/** Returns whether a route's problem may be absent from a verdict with routes only because no balancer reports it. */
export function mayHideRoutes({ Counts, Balancers, Routes = [] }: Verdict): boolean {
	if (Balancers?.length === 0 || hidingRoutes.some((code) => Counts[code] !== undefined)) return true;

	// A report that is too long loses the routes that work before any that fails.
	const isCut = Balancers?.some(({ RoutesLeftOut }) => RoutesLeftOut > 0) === true;
	return isCut && Routes.every(({ State }) => State !== "ok");
}
