import { standbyPredicate } from "./deployment-gates.ts";
import type { RouteInstance } from "./instance.ts";
import type { Claim } from "./labels.ts";

/** Returns a predicate for the instances that `disco deploy` keeps out of a backend with these claims. */
export function inStandby(claims: readonly Claim[]): (instance: RouteInstance) => boolean {
	const usable = claims.filter(
		({ instance: { Status, Link }, problem }) =>
			problem === undefined && (Status === "passing" || Status === "warning") && Link?.way !== "down",
	);
	const standsBy = standbyPredicate(usable.map(({ instance }) => instance.Gate));

	return ({ Gate }) => standsBy(Gate);
}
