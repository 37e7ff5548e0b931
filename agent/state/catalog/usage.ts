import type { CatalogUsage, QueryResult } from "../records.ts";
import type { CatalogTables } from "./tables.ts";

/** The service kinds that belong to a service mesh, plus `connect-native` for services that set `Connect.Native`. */
const meshKinds = [
	"connect-proxy",
	"mesh-gateway",
	"terminating-gateway",
	"ingress-gateway",
	"api-gateway",
	"connect-native",
] as const;

/** Counts the records of the catalog. This takes a few milliseconds for 100,000 instances. */
export function catalogUsage(catalog: CatalogTables): QueryResult<CatalogUsage> {
	const meshInstances: Record<string, number> = Object.fromEntries(meshKinds.map((kind) => [kind, 0]));
	const names = new Set<string>();
	let instances = 0;
	let ordinaryInstances = 0;

	for (const { service, kind, connect } of catalog.allInstances()) {
		names.add(service);
		instances++;
		if (connect?.["Native"] === true) meshInstances["connect-native"] = (meshInstances["connect-native"] ?? 0) + 1;

		// An instance is ordinary if it has no mesh kind and is not the servers' own service, `consul`.
		const kindCount = meshInstances[kind];
		if (kindCount !== undefined) meshInstances[kind] = kindCount + 1;
		else if (service !== "consul") ordinaryInstances++;
	}

	let nodes = 0;
	for (const _ of catalog.nodes()) nodes++;

	const { indexes } = catalog;
	const value = { nodes, services: names.size, instances, meshInstances, ordinaryInstances };
	return { index: Math.max(1, indexes.nodes, indexes.services), value };
}
