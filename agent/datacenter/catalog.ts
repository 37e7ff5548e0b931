import { andThen, inSlices } from "../../lib/async/in-slices.ts";
import type { Clock } from "../../lib/env/index.ts";
import { type CatalogEndpoints, createWriteOrigin, type Datacenters, type Server } from "../endpoints/index.ts";
import { instanceSelector } from "./select.ts";

/** Serves `/v1/catalog/...` from this server's state. */
export function catalogEndpoints(
	server: Server,
	{ datacenters, clock }: { readonly datacenters: Datacenters; readonly clock: Clock },
): CatalogEndpoints {
	const { store } = server;
	return {
		register: async (registration, options) => {
			await server.write(options, { kind: "register", registration, origin: createWriteOrigin(options, clock) });
		},
		deregister: async (deregistration, options) => {
			await server.write(options, { kind: "deregister", deregistration, origin: createWriteOrigin(options, clock) });
		},
		datacenters: async () => datacenters.names(),
		nodes: (options) => server.read(options, (watchSet) => store.nodes(watchSet, options.nodeMeta)),
		services: (options) =>
			server.read(options, (watchSet) => inSlices(store.services(watchSet, options.nodeMeta), server.clock)),
		service: (name, options) => {
			const select = instanceSelector(server.selections, options);
			return server.read(options, (watchSet) =>
				andThen(inSlices(store.serviceInstances(name, watchSet), server.clock), select),
			);
		},
		node: (name, options) => server.read(options, (watchSet) => store.nodeServices(name, watchSet)),
	};
}
