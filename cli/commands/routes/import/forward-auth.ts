import { dockerNames, type Neighbours, parseForwardAuthAddress } from "../../../../registrator/importers/index.ts";
import type { Middleware } from "./middlewares.ts";
import type { TraefikSetup } from "./setup.ts";

/**
 * Finds the forward auth services that the registrator would not register, because their containers have no route.
 * Returns a map from each service's host name to `CONTAINER:PORT`.
 */
export function findUnregisteredAuthServices(
	middlewares: Iterable<Middleware>,
	{ containers }: TraefikSetup,
	neighbours: Neighbours,
): ReadonlyMap<string, string> {
	const targetsByHost = new Map<string, Set<string>>();
	for (const { settings } of middlewares) {
		const { host, port } = parseForwardAuthAddress(settings);
		if (host === undefined || neighbours.serviceAt(host, port) !== undefined) continue;

		const named = containers.filter((each) => dockerNames(each).includes(host.toLowerCase()));
		targetsByHost.set(
			host,
			new Set([...(targetsByHost.get(host) ?? []), ...named.map(({ name }) => `${name}:${port}`)]),
		);
	}

	// Omit a host name that matches no container, or that is ambiguous.
	return new Map([...targetsByHost].flatMap(([host, [first, second]]) => (first && !second ? [[host, first]] : [])));
}
