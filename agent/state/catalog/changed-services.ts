import { flatMapInSteps, type Steps } from "../../../lib/async/steps.ts";
import type { ChangedService, ServiceChanges } from "../../../protocol/api/index.ts";
import { routeMetaKeys } from "../../../protocol/routes/meta-keys.ts";
import type { ServiceRecord } from "../records.ts";
import type { CatalogTables, ServiceIndex } from "./tables.ts";

/**
 * Caches the entries of each service, keyed by its index record. The entries never go stale, because each change to the
 * service replaces that record with a new object.
 */
const entryCache = new WeakMap<ServiceIndex, readonly ChangedService[]>();

/**
 * Returns the services that have changed since the index `since`. If any service has lost its last instance since then,
 * it returns all services and sets `IsWhole`. The catalog does not keep the names of removed services, so the client
 * can detect a removal only from a complete list. A service that changes while this function is paused also appears in
 * the next result.
 */
export function* changedServices(tables: CatalogTables, since: number): Steps<ServiceChanges> {
	// `extinction` is the latest index at which any service lost its last instance.
	const IsWhole = since === 0 || tables.indexes.extinction > since;
	const changed: ServiceIndex[] = [];
	for (const each of tables.allServiceIndexes()) if (IsWhole || each.index > since) changed.push(each);

	const services = yield* flatMapInSteps(changed, (each) => {
		const entries = entryCache.get(each) ?? buildEntries(tables.instances(each.service), each.index);
		entryCache.set(each, entries);
		return entries;
	});

	return Object.freeze({ IsWhole, Services: Object.freeze(services) });
}

/** Returns one entry for each capitalization of the name, because ACL rules are case-sensitive. */
function buildEntries(instances: readonly ServiceRecord[], Index: number): readonly ChangedService[] {
	const HasRoutes = instances.some(({ meta }) => routeMetaKeys.some((key) => meta?.[key] !== undefined));
	const HasTags = instances.some(({ tags }) => (tags?.length ?? 0) > 0);
	const names = new Set(instances.map(({ service }) => service));
	return [...names].map((Service) => Object.freeze({ Service, Index, HasRoutes, HasTags }));
}
