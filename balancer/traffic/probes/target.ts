import type { RouteOptions } from "../../options/list.ts";
import { serverSuffix } from "../../proxy/backends.ts";
import type { Claim } from "../../routes/labels.ts";
import type { Route } from "../../routes/types.ts";
import type { ProbeTarget } from "./prober.ts";
import { redirectWithinRoute } from "./redirect.ts";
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

	function findInstance() {
		const route = currentRoute(key);
		const claim = route?.claims.find(isSame);
		return route && claim && { route, claim, options: selectOptions(route, claim) };
	}

	return {
		key: `${key} ${serverSuffix(instance)}`,
		request() {
			const found = findInstance();
			return found && probeRequest(found.route, found.claim, found.options);
		},
		redirect(from, location) {
			const found = findInstance();
			if (found === undefined) return undefined;

			// Only the path and some headers come from the redirect, so the request cannot go to any other address.
			const { route, claim, options } = found;
			const url = redirectWithinRoute(location, from, route, options, currentRoute);
			return url && probeRequest(route, claim, options, url);
		},
	};
}
