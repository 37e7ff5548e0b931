import { standbyPredicate } from "./deployment-gates.ts";
import type { RouteInstance } from "./instance.ts";
import type { Claim } from "./labels.ts";

/**
 * Returns a predicate for the instances that must get no requests, because `disco deploy` has put them on standby. It
 * needs all claims of the backend, because a standby instance is used after all if the serving version has no usable
 * one.
 */
export function deployStandbyPredicate(claims: readonly Claim[]): (instance: RouteInstance) => boolean {
	const usable = claims.filter(
		({ instance: { Status, Link }, problem }) =>
			problem === undefined && (Status === "passing" || Status === "warning") && Link?.way !== "down",
	);
	const isOnStandby = standbyPredicate(usable.map(({ instance }) => instance.Gate));

	return ({ Gate }) => isOnStandby(Gate);
}
