import type { RouteOptions } from "../../options/list.ts";
import { serverSuffix } from "../../proxy/backends.ts";
import type { Claim } from "../../routes/labels.ts";
import type { Route } from "../../routes/types.ts";
import type { ProbeTarget } from "./prober.ts";
import { probeRequest } from "./request.ts";

/** Returns the current route for a key. */
export type CurrentRoute = (key: string) => Route | undefined;

/**
 * Returns a probe target that looks up its instance again before each probe. The address may have changed by then, and
 * Docker may have given the old one to another container. `selectOptions` chooses between the route's options and the
 * instance's own.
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
