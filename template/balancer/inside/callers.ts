import type { Caller } from "../../../lib/catalog/container-instances.ts";
import { groupBy } from "../../../lib/collections/group-by.ts";
import { routeAddressText } from "../../../lib/routes/index.ts";
import type { Route } from "../routes/types.ts";

/** Describes which containers on this machine may use which routes. */
export interface Access {
	/** The routes of each caller. Callers without routes are included. */
	readonly routesOf: ReadonlyMap<Caller, readonly Route[]>;
	/** By route key: the reason why a caller is rejected even though the route lists it. */
	readonly conflicts: ReadonlyMap<string, string>;
}

/** Works out which routes each caller may use. `scoped` contains the routes that have callers. Pure. */
export function computeAccess(scoped: readonly Route[], callers: readonly Caller[]): Access {
	const listed = scoped.flatMap((route) => admittedNames(route).map((name) => ({ name, route })));
	const byName = groupBy(listed, ({ name }) => name);

	const conflicts = new Map<string, string>();
	const routesOf = new Map<Caller, readonly Route[]>();
	for (const caller of callers) {
		const routes = new Set(callerNames(caller).flatMap((name) => byName.get(name)?.map(({ route }) => route) ?? []));
		const chosen = [...groupBy(routes, visibleAddress).values()].flatMap((all) => {
			// A vacant route that still holds requests counts as a rival: it expects a successor, and the other route may
			// have different data.
			const rivals = all.filter(({ vacantSinceMs, isAvailable }) => vacantSinceMs === undefined || isAvailable);
			if (rivals.length < 2) return [...rivals, ...all].slice(0, 1);

			const names = rivals.map(({ address, service }) => `${routeAddressText(address)} of ${service}`).join(" and ");
			const text = `the container ${caller.name} may call ${names}, which conflict, so it reaches neither; change one of the addresses or ROUTE_CALLERS`;
			for (const { key } of rivals) conflicts.set(key, text);
			return [];
		});
		routesOf.set(caller, chosen);
	}

	return { routesOf, conflicts };
}

/**
 * Returns the part of an address by which the balancer can tell routes apart. For TCP that is only the port, because a
 * connection carries no name.
 */
function visibleAddress({ address }: Route): string {
	return address.scheme === "tcp" ? String(address.port) : routeAddressText(address);
}

/**
 * Returns the callers that a route admits: `PROJECT/` for a whole project, or `PROJECT/SERVICE`. Containers outside
 * Compose have an empty project.
 */
function admittedNames({ address: { scope }, options, claims }: Route): readonly string[] {
	// Fall back to the claim's callers, so that callers of a route with invalid labels get 503 instead of 403.
	return (options.callers ?? claims[0]?.options.callers ?? []).flatMap((name) => {
		const [project, service] = name.split("/");
		if (project === "project") return `${scope}/${service ?? ""}`;
		return service === undefined ? [`${name}/`, `${scope}/${name}`, `/${name}`] : name;
	});
}

function callerNames({ project, services }: Caller): readonly string[] {
	return ["", ...services].map((service) => `${project}/${service}`);
}
