import type { RouteOptions } from "../../options/list.ts";
import { serverSuffix } from "../../proxy/backends.ts";
import type { Claim } from "../../routes/labels.ts";
import type { Route } from "../../routes/types.ts";
import type { ProbeTarget } from "./prober.ts";
import { probeRequest } from "./request.ts";

/** Returns the current route for a key. */
export type CurrentRoute = (key: string) => Route | undefined;

/**
 * Returns a target that looks up its instance before each probe, because Docker may give an old address to another
 * container.
 */
export function probeTarget(
	{ key }: Route,
	{ instance }: Claim,
	currentRoute: CurrentRoute,
	selectOptions: (route: Route, claim: Claim) => RouteOptions,
): ProbeTarget {
	const isSame = ({ instance: other }: Claim) => other.ID === instance.ID && other.Node === instance.Node;

	return {
		key: `${key} ${serverSuffix(instance)}`,
		request() {
			const route = currentRoute(key);
			const claim = route?.claims.find(isSame);
			return route && claim && probeRequest(route, claim, selectOptions(route, claim));
		},
	};
}
