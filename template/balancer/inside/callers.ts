import type { Caller } from "../../../lib/catalog/container-instances.ts";
import { groupBy } from "../../../lib/collections/group-by.ts";
import { routeAddressText } from "../../../lib/routes/index.ts";
import type { Route } from "../routes/types.ts";

/** Which containers of this machine may use which routes. */
export interface Access {
	/** Includes the callers without routes. */
	readonly routesOf: ReadonlyMap<Caller, readonly Route[]>;
	/** Why a caller is refused although a route lists it, by the route's key. */
	readonly conflicts: ReadonlyMap<string, string>;
}

/** `scoped` has the routes with callers. Pure. */
export function accessOf(scoped: readonly Route[], callers: readonly Caller[]): Access {
	const listed = scoped.flatMap((route) => admittedNames(route).map((name) => ({ name, route })));
	const byName = groupBy(listed, ({ name }) => name);
	const conflicts = new Map<string, string>();
	const routesOf = new Map<Caller, readonly Route[]>();
	for (const caller of callers) {
		const routes = new Set(namesOf(caller).flatMap((name) => byName.get(name)?.map(({ route }) => route) ?? []));
		const chosen = [...groupBy(routes, doorOf).values()].flatMap((all) => {
			// A route that still holds requests expects a successor, and the other one may have other data.
			const rivals = all.filter(({ vacantSinceMs, isAvailable }) => vacantSinceMs === undefined || isAvailable);
			if (rivals.length < 2) return [...rivals, ...all].slice(0, 1);
			const names = rivals.map(({ address, service }) => `${routeAddressText(address)} of ${service}`).join(" and ");
			const text = `the container ${caller.name} may call ${names}, so it reaches neither; change an address or ROUTE_CALLERS`;
			for (const { key } of rivals) conflicts.set(key, text);
			return [];
		});
		routesOf.set(caller, chosen);
	}
	return { routesOf, conflicts };
}

/** Returns what the balancer sees of an address. A TCP connection carries no name. */
function doorOf({ address }: Route): string {
	return address.scheme === "tcp" ? String(address.port) : routeAddressText(address);
}

/** Returns `PROJECT/` for a whole project, and `PROJECT/SERVICE`. Containers outside of Compose have an empty project. */
function admittedNames({ address: { scope }, options, claims }: Route): readonly string[] {
	// The callers of a route with wrong labels get 503 instead of 403.
	return (options.callers ?? claims[0]?.options.callers ?? []).flatMap((name) => {
		const [project, service] = name.split("/");
		if (project === "project") return `${scope}/${service ?? ""}`;
		return service === undefined ? [`${name}/`, `${scope}/${name}`, `/${name}`] : name;
	});
}

function namesOf({ project, services }: Caller): readonly string[] {
	return ["", ...services].map((service) => `${project}/${service}`);
}
