// An HTTP name without `ROUTE_CALLERS` is open to all containers. A Compose project that has claimed the same name
// means its own service by it, however, even while that service is refused or stopped. The owner record therefore lists
// these projects, and their containers do not get the open route.

import { groupBy } from "../../lib/collections/group-by.ts";
import type { RouteAddress } from "../../protocol/routes/index.ts";
import { isInternalHttpName, projectOf } from "./internal-names.ts";
import type { Claim } from "./labels.ts";
import { placeName } from "./ownership.ts";
import { remember } from "./rivals.ts";
import type { Owner, Route, RouteTable } from "./types.ts";

/** An open route, with the projects whose containers must not reach it. */
export interface ClosedRoute {
	readonly route: Route;
	readonly projects: readonly string[];
}

const openPlace = ({ scope, ...address }: RouteAddress) => placeName(address);
const projectsOf = (claims: readonly Claim[]) => claims.flatMap(({ instance }) => projectOf(instance) ?? []);

/** Adds the other projects to the record of each open name that has instances. `stored` has the current records. */
export function recordOtherProjects(
	owners: Map<string, Owner>,
	stored: ReadonlyMap<string, Owner>,
	{ routes, refused }: Pick<RouteTable, "routes" | "refused">,
): void {
	const internalRoutes = [...routes.values()].filter(({ address }) => isInternalHttpName(address));
	// A reservation is the user's own choice between the projects.
	const refusedByPlace = groupBy(refused, ({ address, isReserved }) => address && !isReserved && openPlace(address));

	for (const [place, placeRoutes] of groupBy(internalRoutes, ({ address }) => openPlace(address))) {
		const owner = owners.get(place);
		const serving = placeRoutes.flatMap(({ address, claims }) => (address.scope === undefined ? claims : []));
		if (owner === undefined || serving.length === 0) continue;

		const own = projectsOf(serving);
		const claims = [...placeRoutes.flatMap((route) => route.claims), ...(refusedByPlace.get(place) ?? [])];
		const isOther = (project: string) => !own.includes(project);
		const listed = (stored.get(place)?.OtherProjects ?? []).filter(isOther);
		const OtherProjects = remember(listed, projectsOf(claims).filter(isOther));

		const { OtherProjects: _, ...plain } = owner;
		owners.set(place, OtherProjects.length === 0 ? plain : { ...plain, OtherProjects });
	}
}

/** Returns the open routes that are closed to some projects. */
export function closedRoutes({ routes, owners }: RouteTable): readonly ClosedRoute[] {
	return [...routes.values()].flatMap((route) => {
		const projects = isInternalHttpName(route.address) && owners.get(placeName(route.address))?.OtherProjects;
		return projects ? { route, projects } : [];
	});
}
