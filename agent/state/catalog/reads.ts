import { pauseCounter, type Steps } from "../../../lib/async/steps.ts";
import { BoundedMap } from "../../../lib/collections/bounded-map.ts";
import type { ServiceChanges } from "../../../protocol/api/index.ts";
import { compositeKey, foldCase } from "../byte-order.ts";
import type { OrderedMap } from "../ordered-map.ts";
import type {
	CheckRecord,
	InstanceRecord,
	NodeInfoRecord,
	NodeRecord,
	NodeServicesRecord,
	QueryResult,
	ServiceRecord,
	StringMap,
	TaggedService,
} from "../records.ts";
import { markIndexAsShared, type WatchSet } from "../watch-set.ts";
import type { Watches } from "../watches.ts";
import { changedServices } from "./changed-services.ts";
import { buildInstance, type InstanceTables, LongInstanceLists } from "./long-instance-lists.ts";
import { NodeList } from "./node-list.ts";
import { ServiceLists } from "./service-lists.ts";
import { ServiceTags } from "./service-tags.ts";
import type { CatalogTables } from "./tables.ts";

/** Limits how many records all cached results may refer to in total. */
const cachedRecordsMax = 1_000_000;

/** Number of checks that are read in one step, which takes about a millisecond. */
const checksPerStep = 2_048;
/**
 * If at most this many checks are failing, they are read in a single step from the map of failing checks, which is
 * faster than scanning all checks.
 */
const failingInOneStepMax = 16_384;
/** If more services or nodes than this have changed, they are preloaded in steps before the result is built. */
const preloadThreshold = 64;
/**
 * In a catalog with more services than this, even finding the changed ones fills a step, so any change is preloaded.
 */
const largeCatalogServiceCount = 2_048;
/** Number of instances or checks that are preloaded in one step, which takes about a millisecond. */
const preloadedPerStep = 512;

const emptyList: readonly never[] = Object.freeze([]);
const noMeta: StringMap = Object.freeze({});

/**
 * Serves reads of the catalog. A result's index advances whenever the result changes, so a cached result is valid as
 * long as its index is current.
 *
 * Reads that can take a long time are generators (`Steps`), which yield about once per millisecond so that other work
 * can run. Lists of all services or nodes first preload the changed entries into the cache in such steps, and then
 * assemble the result in one step, which keeps it consistent.
 */
export class CatalogReads {
	readonly #tables: CatalogTables;
	readonly #watches: Watches;
	readonly #instanceTables: InstanceTables;
	readonly #longLists: LongInstanceLists;
	readonly #services = new ServiceLists();
	readonly #nodes = new NodeList();
	/** The cached results. For the size limit, each result counts as 1 plus the number of its records. */
	readonly #cache = new BoundedMap<string, { readonly index: number; readonly value: unknown }>({
		weightMax: cachedRecordsMax,
	});

	constructor(tables: CatalogTables, watches: Watches) {
		this.#tables = tables;
		this.#watches = watches;
		this.#instanceTables = tables.instanceTables;
		this.#longLists = new LongInstanceLists(this.#instanceTables);
	}

	nodes(watchSet?: WatchSet, meta: StringMap = noMeta): QueryResult<readonly NodeRecord[]> {
		watchSet?.addTable(this.#watches, "nodes");
		return this.#cachedList(`nodes ${metaKey(meta)}`, this.#tables.indexes.nodes, () =>
			[...this.#tables.nodes()].filter((node) => hasMeta(node, meta)),
		);
	}

	node(name: string, watchSet?: WatchSet): QueryResult<NodeRecord | undefined> {
		watchSet?.add(this.#watches, "node", foldCase(name));
		const node = this.#tables.node(name);
		if (node === undefined) markIndexAsShared(watchSet);
		return { index: node?.modifyIndex ?? atLeastOne(this.#tables.indexes.nodes), value: node };
	}

	/**
	 * Returns all services with their tags. If many services have changed since the last call, the tags are read in
	 * steps.
	 */
	*services(watchSet?: WatchSet, meta: StringMap = noMeta): Steps<QueryResult<readonly TaggedService[]>> {
		// Start watching first, so that blocking queries notice changes made while the tags are read.
		this.#watchServices(watchSet, meta);

		const tags = this.#tagsFor(meta);
		const names = tags.changed();
		if (names.length > preloadThreshold) yield* preloadAll(names, (name) => tags.prepare(name));

		const { services, nodes } = this.#tables.indexes;
		const index = Object.keys(meta).length > 0 ? Math.max(services, nodes) : services;
		return this.#getOrCompute(`services ${metaKey(meta)}`, index, () => {
			const serviceTags = this.#tagsFor(meta);
			const value = serviceTags.read();
			// Store the tags again, so that their weight in the cache matches their current size.
			this.#cache.set(tagsKey(meta), { index: 0, value: serviceTags }, value.length + 1);
			return { value, recordCount: value.length };
		});
	}

	*serviceInstances(name: string, watchSet?: WatchSet): Steps<QueryResult<readonly InstanceRecord[]>> {
		watchSet?.add(this.#watches, "service", foldCase(name));
		const cacheKey = instancesKey(name);

		for (;;) {
			const index = this.#tables.serviceIndex(name);
			// Use `peek`, which does not mark the entry as recently used. Doing that on every read would cost more than
			// occasionally rebuilding an evicted entry.
			const cached = this.#cache.peek(cacheKey);
			if (cached !== undefined && cached.index === index)
				return { index: atLeastOne(index), value: cached.value as readonly InstanceRecord[] };
			if (index === undefined || !this.#longLists.isLong(name)) return this.#readInstancesInOneStep(name, watchSet);

			const found = yield* this.#longLists.read(name, index);
			// No list means that we joined a read of an older version of the service, so start over.
			if (found === undefined) continue;

			// If the service changed during the read, return the list with its old index, but do not cache it.
			const isCurrent = this.#tables.serviceIndex(name) === index;
			return isCurrent ? this.#cachedList(cacheKey, index, () => found) : { index, value: Object.freeze(found) };
		}
	}

	#readInstancesInOneStep(name: string, watchSet: WatchSet | undefined): QueryResult<readonly InstanceRecord[]> {
		const index = this.#tables.serviceIndex(name);
		if (index === undefined) {
			markIndexAsShared(watchSet);
			return { index: this.#absentServiceIndex(), value: emptyList };
		}
		return this.#cachedList(instancesKey(name), index, () =>
			this.#tables.instances(name).map((service) => buildInstance(this.#instanceTables, service)),
		);
	}

	/**
	 * Returns the instances of every service. If many services have changed since the last call, they are read in steps.
	 */
	*allServices(watchSet?: WatchSet): Steps<QueryResult<readonly (readonly InstanceRecord[])[]>> {
		this.#watchAll(watchSet);
		const startIndex = this.#newestIndex();
		const changed = this.#services.changed(this.#tables.allServiceIndexes());

		// A service with a very large number of instances cannot be read in one step.
		const longResults = new Map<string, QueryResult<readonly InstanceRecord[]>>();
		const isPauseDue = pauseCounter();
		for (const name of changed) {
			if (this.#longLists.isLong(name)) longResults.set(name, yield* this.serviceInstances(name));
			else if (isPauseDue()) yield;
		}

		const getInstances = (name: string) =>
			(longResults.get(name) ?? this.#readInstancesInOneStep(name, undefined)).value;
		yield* this.#preloadIfNeeded(changed, (name) => getInstances(name).length);

		// A very large service may change faster than it can be read. The result then has the index from the start of the
		// read, so that the caller reads again.
		const outdated = new Set(
			[...longResults].filter(([name, { index }]) => index !== this.#tables.serviceIndex(name)).map(([name]) => name),
		);

		const index = this.#newestIndex();
		const value = this.#services.read({
			index,
			services: () => this.#tables.allServiceIndexes(),
			getInstances,
			outdated,
		});
		return { index: atLeastOne(outdated.size === 0 ? index : startIndex), value };
	}

	*serviceChanges(since: number, watchSet?: WatchSet): Steps<QueryResult<ServiceChanges>> {
		this.#watchAll(watchSet);
		const index = atLeastOne(this.#newestIndex());
		// If the client's index is ahead of the catalog's, it cannot be compared, so return all services.
		return { index, value: yield* changedServices(this.#tables, since > index ? 0 : since) };
	}

	serviceChecks(name: string, watchSet?: WatchSet, meta: StringMap = noMeta): QueryResult<readonly CheckRecord[]> {
		watchSet?.add(this.#watches, "service", foldCase(name));
		watchSet?.add(this.#watches, "named-checks", foldCase(name));
		markIndexAsShared(watchSet);

		const serviceIndex = this.#tables.serviceIndex(name);
		const index = Math.max(serviceIndex ?? this.#absentServiceIndex(), this.#tables.indexes.namedChecks);
		if (serviceIndex === undefined && this.#tables.namedChecks(name).length === 0) return { index, value: emptyList };
		return this.#cachedList(serviceChecksKey(name, meta), index, () => this.#checksOfService(name, meta));
	}

	/** Drops the cached results of a removed service, because no later read would replace them. */
	forgetService(name: string): void {
		this.#cache.delete(instancesKey(name));
		this.#cache.delete(serviceChecksKey(name, noMeta));
	}

	nodeServices(name: string, watchSet?: WatchSet): QueryResult<NodeServicesRecord | undefined> {
		watchSet?.add(this.#watches, "node-services", foldCase(name));
		const node = this.#tables.node(name);
		const { nodes, services } = this.#tables.indexes;
		if (node === undefined) {
			markIndexAsShared(watchSet);
			return { index: atLeastOne(Math.max(nodes, services)), value: undefined };
		}

		const index = this.#tables.nodeIndexes(name)?.services ?? node.modifyIndex;
		return this.#getOrCompute(`node-services ${foldCase(name)}`, index, () => {
			const found = Object.freeze(this.#tables.servicesOfNode(name));
			return { value: Object.freeze({ node, services: found }), recordCount: found.length };
		});
	}

	nodeChecks(name: string, watchSet?: WatchSet): QueryResult<readonly CheckRecord[]> {
		watchSet?.add(this.#watches, "node-checks", foldCase(name));

		const index = this.#tables.nodeIndexes(name)?.checks ?? 0;
		const found =
			index === 0
				? { index: atLeastOne(this.#tables.indexes.checks), value: emptyList }
				: this.#cachedList(`node-checks ${foldCase(name)}`, index, () => this.#tables.checksOfNode(name));

		// An empty result has the index of the whole checks table, or falls back to it when the node is removed. Either
		// way, its index can advance without a change to this node's checks.
		if (found.value.length === 0) markIndexAsShared(watchSet);
		return found;
	}

	nodeInfo(name: string, watchSet?: WatchSet): QueryResult<NodeInfoRecord | undefined> {
		watchSet?.add(this.#watches, "node-checks", foldCase(name));
		const found = this.nodeServices(name, watchSet);
		if (found.value === undefined) return { ...found, value: undefined };

		const { node, services } = found.value;
		const index = Math.max(found.index, this.#tables.nodeIndexes(name)?.checks ?? 0);
		return this.#getOrCompute(`node-info ${foldCase(name)}`, index, () => {
			const checks = this.nodeChecks(name).value;
			return { value: Object.freeze({ node, services, checks }), recordCount: services.length + checks.length };
		});
	}

	/**
	 * Returns every node with its services and checks. If many nodes have changed since the last call, they are read in
	 * steps.
	 */
	*allNodes(watchSet?: WatchSet): Steps<QueryResult<readonly NodeInfoRecord[]>> {
		this.#watchAll(watchSet);
		yield* this.#preloadIfNeeded(this.#nodes.changed(this.#tables.allNodeIndexes()), (name) => {
			const info = this.nodeInfo(name).value;
			return info === undefined ? 0 : info.services.length + info.checks.length;
		});

		const index = this.#newestIndex();
		const value = this.#nodes.read({
			index,
			count: this.#tables.nodeCount,
			indexes: () => this.#tables.allNodeIndexes(),
			names: () => [...this.#tables.nodes()].map(({ node }) => node),
			getInfo: (name) => this.nodeInfo(name).value,
		});
		return { index: atLeastOne(index), value };
	}

	/**
	 * Returns the checks with the given status. If there are many checks, they are read in steps, from a copy taken at
	 * the first step.
	 */
	*checksInState(
		status: string,
		watchSet?: WatchSet,
		meta: StringMap = noMeta,
	): Steps<QueryResult<readonly CheckRecord[]>> {
		const { cacheKey, index, hasStatus, isFiltered } = this.#buildChecksQuery(status, watchSet, meta);
		const wantsFailing = status !== "any" && status.toLowerCase() !== "passing";
		const fitsInOneStep = wantsFailing
			? this.#tables.failingCount <= failingInOneStepMax
			: this.#tables.checks.size <= checksPerStep;

		if (fitsInOneStep || this.#cachedAt(cacheKey, index) !== undefined) {
			return this.#cachedList(cacheKey, index, () => {
				const checks = wantsFailing ? this.#tables.failingChecks() : this.#tables.checks.values();
				return [...checks].filter((check) => hasStatus(check) && (!isFiltered || this.#nodeHasMeta(check.node, meta)));
			});
		}

		const patchedResult = isFiltered ? undefined : this.#patchCheckList(cacheKey, index, hasStatus);
		if (patchedResult !== undefined) return patchedResult;

		// Otherwise, scan all checks in steps.
		const { checkLists, checks } = this.#tables;
		const { position } = checkLists;
		// Collect the matching nodes now, because they can change between steps.
		const nodeNames = isFiltered ? this.#findNodeNames(meta) : undefined;
		const matches = (check: CheckRecord) =>
			hasStatus(check) && (nodeNames === undefined || nodeNames.has(foldCase(check.node)));
		const found = yield* this.#matchingChecks(checks.clone(), matches);

		const isCurrent = this.#buildChecksQuery(status, undefined, meta).index === index;
		const result = isCurrent
			? this.#cachedList(cacheKey, index, () => found)
			: { index: atLeastOne(index), value: Object.freeze(found) };
		if (!isFiltered) checkLists.keep(cacheKey, result, position);
		return result;
	}

	/**
	 * Updates the previous result of a query with the checks that have changed since. Returns undefined if that is not
	 * possible.
	 */
	#patchCheckList(
		cacheKey: string,
		index: number,
		hasStatus: (check: CheckRecord) => boolean,
	): QueryResult<readonly CheckRecord[]> | undefined {
		const { checkLists, checks } = this.#tables;
		const matchingCheckAt = (sortKey: string) => {
			const check = checks.get(sortKey);
			return check !== undefined && hasStatus(check) ? check : undefined;
		};
		const refreshed = checkLists.refresh(cacheKey, matchingCheckAt);
		if (refreshed === undefined) return undefined;

		const result = this.#cachedList(cacheKey, index, () => refreshed.list);
		checkLists.keep(cacheKey, result);
		return result;
	}

	/** Returns the case-folded names of the nodes that have this metadata. */
	#findNodeNames(meta: StringMap): ReadonlySet<string> {
		return new Set(this.nodes(undefined, meta).value.map(({ node }) => foldCase(node)));
	}

	*#matchingChecks(
		checks: Pick<OrderedMap<CheckRecord>, "visitSome">,
		matches: (check: CheckRecord) => boolean,
	): Steps<CheckRecord[]> {
		const found: CheckRecord[] = [];
		const visit = (check: CheckRecord) => {
			if (matches(check)) found.push(check);
		};

		let after: string | undefined;
		do {
			after = checks.visitSome("", { after, countMax: checksPerStep }, visit);
			if (after !== undefined) yield;
		} while (after !== undefined);
		return found;
	}

	/** Adds the watches for a query by status, and returns its cache key, current index and filter. */
	#buildChecksQuery(status: string, watchSet: WatchSet | undefined, meta: StringMap) {
		watchSet?.addTable(this.#watches, "checks");
		const isFiltered = Object.keys(meta).length > 0;
		if (isFiltered) watchSet?.addTable(this.#watches, "nodes");

		const { checks, nodes } = this.#tables.indexes;
		const lowercaseStatus = status.toLowerCase();
		// Cache the comparison, because a catalog has many checks but few distinct statuses.
		const matchesByStatus = new Map<string, boolean>();
		const hasStatus = (check: CheckRecord) => {
			let isMatch = matchesByStatus.get(check.status);
			if (isMatch === undefined) {
				isMatch = status === "any" || check.status.toLowerCase() === lowercaseStatus;
				matchesByStatus.set(check.status, isMatch);
			}
			return isMatch;
		};

		return {
			cacheKey: `state ${status} ${metaKey(meta)}`,
			index: isFiltered ? Math.max(checks, nodes) : checks,
			hasStatus,
			isFiltered,
		};
	}

	instancesByAddress(address: string, watchSet?: WatchSet): QueryResult<readonly InstanceRecord[]> {
		this.#watchAll(watchSet);
		return this.#cachedList(`address ${address}`, this.#newestIndex(), () =>
			this.#tables.instancesAt(address).map((service) => buildInstance(this.#instanceTables, service)),
		);
	}

	/** Preloads the changed names in steps, unless there are so few that the read is fast enough without it. */
	*#preloadIfNeeded(names: readonly string[], preload: (name: string) => number): Steps<void> {
		const isLarge = this.#tables.serviceCount > largeCatalogServiceCount;
		const threshold = isLarge ? 0 : preloadThreshold;
		if (names.length > threshold) yield* preloadAll(names, preload);
	}

	#watchServices(watchSet: WatchSet | undefined, meta: StringMap): void {
		watchSet?.addTable(this.#watches, "services");
		if (Object.keys(meta).length > 0) watchSet?.addTable(this.#watches, "nodes");
	}

	#watchAll(watchSet: WatchSet | undefined): void {
		for (const table of ["nodes", "services", "checks"] as const) watchSet?.addTable(this.#watches, table);
	}

	#checksOfService(name: string, meta: StringMap): CheckRecord[] {
		return this.#tables
			.instances(name)
			.filter((service) => this.#nodeHasMeta(service.node, meta))
			.flatMap((service) => this.#tables.checksOfInstance(service.node, service.id))
			.concat(this.#tables.namedChecks(name).filter((check) => this.#nodeHasMeta(check.node, meta)))
			.map((check) => ({ check, sortKey: compositeKey(foldCase(check.node), foldCase(check.checkId)) }))
			.sort((a, b) => (a.sortKey < b.sortKey ? -1 : 1))
			.map(({ check }) => check);
	}

	/**
	 * Returns the object that caches the tags of all services. It tracks changes by itself and never goes stale, so it is
	 * cached under the fixed index 0.
	 */
	#tagsFor(meta: StringMap): ServiceTags {
		const cached = this.#cachedAt(tagsKey(meta), 0) as ServiceTags | undefined;
		if (cached !== undefined) return cached;

		const serviceTags = new ServiceTags({
			changes: this.#tables.serviceChanges,
			services: () => this.#tables.allServiceIndexes(),
			getIndex: (name) => this.#tables.serviceIndex(name),
			getInstances: (name) => this.#filterByNodeMeta(meta, this.#tables.instances(name)),
		});
		this.#cache.set(tagsKey(meta), { index: 0, value: serviceTags });
		return serviceTags;
	}

	/** Returns the instances that are on nodes with this metadata. */
	#filterByNodeMeta(meta: StringMap, instances: readonly ServiceRecord[]): readonly ServiceRecord[] {
		return Object.keys(meta).length === 0 ? instances : instances.filter(({ node }) => this.#nodeHasMeta(node, meta));
	}

	#nodeHasMeta(name: string, meta: StringMap): boolean {
		const node = this.#tables.node(name);
		return node !== undefined && hasMeta(node, meta);
	}

	/**
	 * Returns the index for a service without instances: the latest index at which any service lost its last instance. If
	 * that has never happened, returns the newest index of the catalog.
	 */
	#absentServiceIndex(): number {
		return this.#tables.indexes.extinction || atLeastOne(this.#newestIndex());
	}

	#newestIndex(): number {
		const { nodes, services, checks } = this.#tables.indexes;
		return Math.max(nodes, services, checks);
	}

	#cachedList<Item>(cacheKey: string, index: number, compute: () => Item[]): QueryResult<readonly Item[]> {
		return this.#getOrCompute<readonly Item[]>(cacheKey, index, () => {
			const found = compute();
			return { value: found.length === 0 ? emptyList : Object.freeze(found), recordCount: found.length };
		});
	}

	/** Returns the cached result if it was computed at this index. */
	#cachedAt(cacheKey: string, index: number): unknown {
		const cached = this.#cache.get(cacheKey);
		return cached?.index === index ? cached.value : undefined;
	}

	/** Returns the result that is cached for this index, or computes and caches it. */
	#getOrCompute<Value>(
		cacheKey: string,
		index: number,
		compute: () => { readonly value: Value; readonly recordCount: number },
	): QueryResult<Value> {
		const cached = this.#cachedAt(cacheKey, index);
		// The cast is safe: the cache key contains the method's name, and each method has one result type.
		if (cached !== undefined) return { index: atLeastOne(index), value: cached as Value };

		const { value, recordCount } = compute();
		this.#cache.set(cacheKey, { index, value }, recordCount + 1);
		return { index: atLeastOne(index), value };
	}
}

/**
 * Calls `preload` for each name, in steps. `preload` fills the cache for the read that follows, and returns the number
 * of records that it visited.
 */
function* preloadAll(names: readonly string[], preload: (name: string) => number): Steps<void> {
	let count = 0;
	for (const name of names) {
		count += preload(name) + 1;
		if (count < preloadedPerStep) continue;
		count = 0;
		yield;
	}

	// Yield once more, so that the caller builds the result in a step of its own.
	yield;
}

function instancesKey(name: string): string {
	return `instances ${foldCase(name)}`;
}

function serviceChecksKey(name: string, meta: StringMap): string {
	return `service-checks ${foldCase(name)} ${metaKey(meta)}`;
}

function tagsKey(meta: StringMap): string {
	return `tags ${metaKey(meta)}`;
}

function atLeastOne(index: number): number {
	return Math.max(index, 1);
}

function hasMeta(node: NodeRecord, meta: StringMap): boolean {
	for (const [name, value] of Object.entries(meta)) if (node.meta?.[name] !== value) return false;
	return true;
}

/** Returns the same key for the same pairs, whatever their order. */
function metaKey(meta: StringMap): string {
	return JSON.stringify(Object.entries(meta).sort(([a], [b]) => (a < b ? -1 : 1)));
}
