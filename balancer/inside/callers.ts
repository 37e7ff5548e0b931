import { groupBy } from "../../lib/collections/group-by.ts";
import type { Caller } from "../../protocol/catalog/container-instances.ts";
import { routeAddressText } from "../../protocol/routes/index.ts";
import type { ClosedRoute } from "../routes/other-projects.ts";
import type { Route } from "../routes/types.ts";

/** Describes which containers on this machine ("callers") may use which routes with internal names. */
export interface CallerAccess {
	/** The routes of each caller. Callers without routes are included. */
	readonly routesByCaller: ReadonlyMap<Caller, readonly Route[]>;
	/** The routes without `ROUTE_CALLERS` that some projects must not reach. */
	readonly closed: readonly ClosedRoute[];
	/** By route key: the reason why a caller is rejected even though the route lists it. */
	readonly conflicts: ReadonlyMap<string, string>;
}

/**
 * Works out which routes each caller may use. `scopedRoutes` are the routes that are restricted to certain callers with
 * `ROUTE_CALLERS`. If a caller may use several routes that the balancer cannot tell apart, it gets none of them, and
 * the conflict is reported.
 */
export function computeAccess(
	scopedRoutes: readonly Route[],
	callers: readonly Caller[],
	closed: readonly ClosedRoute[] = [],
): CallerAccess {
	const grants = scopedRoutes.flatMap((route) => admittedNames(route).map((name) => ({ name, route })));
	const grantsByCallerName = groupBy(grants, ({ name }) => name);

	const conflicts = new Map<string, string>();
	const routesByCaller = new Map<Caller, readonly Route[]>();
	for (const caller of callers) {
		const routes = new Set(
			callerNames(caller).flatMap((name) => grantsByCallerName.get(name)?.map(({ route }) => route) ?? []),
		);
		const chosen = [...groupBy(routes, visibleAddress).values()].flatMap((sameAddress) => {
			// A route without instances is a rival only while it still holds requests for a replacement instance. Its callers
			// must not be sent to the other route in the meantime, which may have different data.
			const rivals = sameAddress.filter(({ vacantSinceMs, isAvailable }) => vacantSinceMs === undefined || isAvailable);
			// Without a conflict, use the only rival, or else the first route.
			if (rivals.length < 2) return [...rivals, ...sameAddress].slice(0, 1);

			const names = rivals.map(({ address, service }) => `${routeAddressText(address)} of ${service}`).join(" and ");
			const text = `the container ${caller.name} may call ${names}, but these routes conflict, so the container cannot reach any of them; change the address or the ROUTE_CALLERS of one route`;
			for (const { key } of rivals) conflicts.set(key, text);
			return [];
		});
		routesByCaller.set(caller, chosen);
	}

	return { routesByCaller, closed, conflicts };
}

/**
 * Returns the part of an address by which the balancer can tell routes apart. For TCP that is only the port, because a
 * TCP connection does not carry the host name.
 */
function visibleAddress({ address }: Route): string {
	return address.scheme === "tcp" ? String(address.port) : routeAddressText(address);
}

/**
 * Returns the callers that a route admits: `PROJECT/` for a whole Compose project, or `PROJECT/SERVICE`. Containers
 * outside Compose have an empty project.
 */
function admittedNames({ address: { scope }, options, claims }: Route): readonly string[] {
	// A route with invalid labels has no options. Use the callers from its first instance's labels then, so that they get
	// 503 (unavailable) instead of 403 (forbidden).
	const configured = options.callers ?? claims[0]?.options.callers ?? [];

	return configured.flatMap((name) => {
		// The keyword `project` stands for the route's own project, which is its scope.
		const [project, service] = name.split("/");
		if (project === "project") return `${scope}/${service ?? ""}`;

		// A name without a slash can be a project, a service in the route's project, or a container outside Compose.
		return service === undefined ? [`${name}/`, `${scope}/${name}`, `/${name}`] : name;
	});
}

/** Returns all names that a container matches, in the form that `admittedNames` uses. */
function callerNames({ project, services }: Caller): readonly string[] {
	return ["", ...services].map((service) => `${project}/${service}`);
}
