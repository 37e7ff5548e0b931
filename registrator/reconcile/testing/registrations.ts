import { parseOwnContainerName } from "../../mapping/names.ts";
import type { WantedService } from "../../mapping/registration.ts";
import { createReconciler } from "../reconciler.ts";
import type { Reconciler, RegistryEntry } from "../types.ts";

/** Returns the service for a container's port 80, published on the host at `port`. */
export function registration(container: string, port: number, id = `host:${container}:80`): WantedService {
	return {
		id,
		name: "api",
		tags: [],
		meta: {},
		address: "10.9.8.7",
		port,
		drainMs: 10_000,
		innerPort: 80,
		containerHostName: "inner",
	};
}

/** Returns the entry that a backend would list for a service. Its fingerprint covers only the port. */
export function toRegistryEntry({ id, name, port }: WantedService): RegistryEntry {
	return { key: id, id, name, fingerprint: String(port) };
}

/** Creates a reconciler for a registrator whose owner name is `host`. */
export function createHostReconciler(repair: boolean, conditions = false): Reconciler {
	const compat = false;
	return createReconciler({
		toRegistryEntry,
		ownContainerName: ({ id }) => parseOwnContainerName("host", id, compat),
		repair,
		conditions,
	});
}
