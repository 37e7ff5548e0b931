import { BoundedMap } from "../../../lib/bounded-map.ts";
import { compositeKey, foldCase } from "../byte-order.ts";
import type { MaybeLater } from "../kv/views.ts";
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
import { followAll, type WatchSet } from "../watch-set.ts";
import type { Watches } from "../watches.ts";
import { type InstanceTables, instanceOf, LongInstanceLists } from "./long-instance-lists.ts";
import { NodeList } from "./node-list.ts";
import { ServiceLists } from "./service-lists.ts";
import { ServiceTags } from "./service-tags.ts";
import type { CatalogTables } from "./tables.ts";

/** Limits how many records all cached results may refer to in total. */
const cachedRecordsMax = 1_000_000;

/** Maximum number of results in `CatalogReads.#latest`. */
const latestMax = 1_024;
/** Number of checks that are read in one slice, which takes about a millisecond. */
const checksPerSlice = 2_048;
/** Lists are prepared in slices if more services or nodes than this have changed. */
const preparedNamesMin = 64;
/** With more services than this, finding the changed ones and making the answer are separate slices. */
const namesPerSlice = 2_048;
/** Number of instances or checks that are prepared in one slice, which takes about a millisecond. */
const preparedPerSlice = 512;

const nothing: readonly never[] = Object.freeze([]);
const noMeta: StringMap = Object.freeze({});

/**
 * Answers queries about the catalog. The index of a result moves whenever the result changes, so a cached result is valid while its
 * index is current.
 */
export class CatalogReads {
	readonly #tables: CatalogTables;
	readonly #watches: Watches;
	readonly #instanceTables: InstanceTables;
	readonly #longLists: LongInstanceLists;
	readonly #services = new ServiceLists();
	readonly #nodes = new NodeList();
	/** Each result weighs 1 plus the number of its records. */
	readonly #cache = new BoundedMap<string, { readonly index: number; readonly value: unknown }>({
		weightMax: cachedRecordsMax,
	});
	/** The instances of services that were read since the last change of the state. */
	#latest: { readonly changes: number; readonly results: Map<string, QueryResult<readonly InstanceRecord[]>> } = {
		changes: -1,
		results: new Map(),
	};

	constructor(tables: CatalogTables, watches: Watches) {
		this.#tables = tables;
		this.#watches = watches;
		this.#instanceTables = tables.instanceTables;
		this.#longLists = new LongInstanceLists(this.#instanceTables, () => watches.pause());
	}

	nodes(watchSet?: WatchSet, meta: StringMap = noMeta): QueryResult<readonly NodeRecord[]> {
		watchSet?.addTable(this.#watches, "nodes");
		return this.#list(`nodes ${metaKey(meta)}`, this.#tables.indexes.nodes, () =>
			[...this.#tables.nodes()].filter((node) => hasMeta(node, meta)),
		);
	}

	node(name: string, watchSet?: WatchSet): QueryResult<NodeRecord | undefined> {
		watchSet?.add(this.#watches, "node", foldCase(name));
		const node = this.#tables.node(name);
		if (node === undefined) followAll(watchSet);
		return { index: node?.modifyIndex ?? atLeastOne(this.#tables.indexes.nodes), value: node };
	}

	services(watchSet?: WatchSet, meta: StringMap = noMeta): QueryResult<readonly TaggedService[]> {
		this.#watchServices(watchSet, meta);
		const { services, nodes } = this.#tables.indexes;
		const index = Object.keys(meta).length > 0 ? Math.max(services, nodes) : services;
		return this.#cached(`services ${metaKey(meta)}`, index, () => {
			const kept = this.#tagsFor(meta);
			const value = kept.read();
			this.#cache.set(tagsKey(meta), { index: 0, value: kept }, value.length + 1);
			return { value, recordCount: value.length };
		});
	}

	serviceInstances(name: string, watchSet?: WatchSet): QueryResult<readonly InstanceRecord[]> {
		if (watchSet !== undefined) return this.#serviceInstances(name, watchSet);
		const results = this.#latestResults();
		let result = results.get(name);
		if (result === undefined) {
			result = this.#serviceInstances(name, undefined);
			results.set(name, result);
		}
		return result;
	}

	/** Returns the same as `serviceInstances`. Many instances are read in slices. */
	serviceInstancesInSlices(name: string, watchSet?: WatchSet): MaybeLater<QueryResult<readonly InstanceRecord[]>> {
		const latest = watchSet === undefined ? this.#latestResults().get(name) : undefined;
		if (latest !== undefined) return latest;
		const index = this.#tables.serviceIndex(name);
		const question = instancesKey(name);
		if (index === undefined || this.#cachedAt(question, index) !== undefined || !this.#longLists.isLong(name))
			return this.serviceInstances(name, watchSet);
		watchSet?.add(this.#watches, "service", foldCase(name));
		return this.#longLists.read(name, index).then((found) => {
			if (found === undefined) return this.serviceInstancesInSlices(name, watchSet);
			const isCurrent = this.#tables.serviceIndex(name) === index;
			return isCurrent ? this.#list(question, index, () => found) : { index, value: Object.freeze(found) };
		});
	}

	/** DNS reads the same services tens of thousands of times a second. */
	#latestResults(): Map<string, QueryResult<readonly InstanceRecord[]>> {
		if (this.#latest.changes !== this.#watches.changes || this.#latest.results.size >= latestMax)
			this.#latest = { changes: this.#watches.changes, results: new Map() };
		return this.#latest.results;
	}

	#serviceInstances(name: string, watchSet: WatchSet | undefined): QueryResult<readonly InstanceRecord[]> {
		watchSet?.add(this.#watches, "service", foldCase(name));
		const index = this.#tables.serviceIndex(name);
		if (index === undefined) {
			followAll(watchSet);
			return { index: this.#absentServiceIndex(), value: nothing };
		}
		return this.#list(instancesKey(name), index, () =>
			this.#tables.instances(name).map((service) => instanceOf(this.#instanceTables, service)),
		);
	}

	allServices(watchSet?: WatchSet): QueryResult<readonly (readonly InstanceRecord[])[]> {
		this.#watchAll(watchSet);
		const index = this.#newestIndex();
		const value = this.#services.read({
			index,
			services: () => this.#tables.allServiceIndexes(),
			instancesOf: (name) => this.serviceInstances(name).value,
		});
		return { index: atLeastOne(index), value };
	}

	serviceChecks(name: string, watchSet?: WatchSet, meta: StringMap = noMeta): QueryResult<readonly CheckRecord[]> {
		watchSet?.add(this.#watches, "service", foldCase(name));
		watchSet?.add(this.#watches, "named-checks", foldCase(name));
		followAll(watchSet);
		const ofInstances = this.#tables.serviceIndex(name);
		const index = Math.max(ofInstances ?? this.#absentServiceIndex(), this.#tables.indexes.namedChecks);
		if (ofInstances === undefined && this.#tables.namedChecks(name).length === 0) return { index, value: nothing };
		return this.#list(`service-checks ${foldCase(name)} ${metaKey(meta)}`, index, () =>
			this.#checksOfService(name, meta),
		);
	}

	nodeServices(name: string, watchSet?: WatchSet): QueryResult<NodeServicesRecord | undefined> {
		watchSet?.add(this.#watches, "node-services", foldCase(name));
		const node = this.#tables.node(name);
		const { nodes, services } = this.#tables.indexes;
		if (node === undefined) followAll(watchSet);
		if (node === undefined) return { index: atLeastOne(Math.max(nodes, services)), value: undefined };
		const index = this.#tables.nodeIndexes(name)?.services ?? node.modifyIndex;
		return this.#cached(`node-services ${foldCase(name)}`, index, () => {
			const found = Object.freeze(this.#tables.servicesOfNode(name));
			return { value: Object.freeze({ node, services: found }), recordCount: found.length };
		});
	}

	nodeChecks(name: string, watchSet?: WatchSet): QueryResult<readonly CheckRecord[]> {
		watchSet?.add(this.#watches, "node-checks", foldCase(name));
		const index = this.#tables.nodeIndexes(name)?.checks ?? 0;
		const found =
			index === 0
				? { index: atLeastOne(this.#tables.indexes.checks), value: nothing }
				: this.#list(`node-checks ${foldCase(name)}`, index, () => this.#tables.checksOfNode(name));
		// If the node has no checks, removing it moves the index.
		if (found.value.length === 0) followAll(watchSet);
		return found;
	}

	nodeInfo(name: string, watchSet?: WatchSet): QueryResult<NodeInfoRecord | undefined> {
		watchSet?.add(this.#watches, "node-checks", foldCase(name));
		const found = this.nodeServices(name, watchSet);
		if (found.value === undefined) return { ...found, value: undefined };
		const { node, services } = found.value;
		const index = Math.max(found.index, this.#tables.nodeIndexes(name)?.checks ?? 0);
		return this.#cached(`node-info ${foldCase(name)}`, index, () => {
			const checks = this.nodeChecks(name).value;
			return { value: Object.freeze({ node, services, checks }), recordCount: services.length + checks.length };
		});
	}

	allNodes(watchSet?: WatchSet): QueryResult<readonly NodeInfoRecord[]> {
		this.#watchAll(watchSet);
		const index = this.#newestIndex();
		const value = this.#nodes.read({
			index,
			count: this.#tables.nodeCount,
			indexes: () => this.#tables.allNodeIndexes(),
			names: () => [...this.#tables.nodes()].map(({ node }) => node),
			infoOf: (name) => this.nodeInfo(name).value,
		});
		return { index: atLeastOne(index), value };
	}

	checksInState(status: string, watchSet?: WatchSet, meta: StringMap = noMeta): QueryResult<readonly CheckRecord[]> {
		const { question, index, hasStatus, isFiltered } = this.#checksQuestion(status, watchSet, meta);
		return this.#list(question, index, () => {
			const isFailing = status !== "any" && status.toLowerCase() !== "passing";
			const checks = isFailing ? this.#tables.failingChecks() : this.#tables.checks.values();
			return [...checks].filter((check) => hasStatus(check) && (!isFiltered || this.#nodeHasMeta(check.node, meta)));
		});
	}

	/** Returns the same as `checksInState`. Many checks are read in slices, as they were at the time of the call. */
	checksInStateInSlices(
		status: string,
		watchSet?: WatchSet,
		meta: StringMap = noMeta,
	): MaybeLater<QueryResult<readonly CheckRecord[]>> {
		const { question, index, hasStatus, isFiltered } = this.#checksQuestion(status, watchSet, meta);
		const isFailing = status !== "any" && status.toLowerCase() !== "passing";
		if (isFailing || this.#tables.checks.size <= checksPerSlice || this.#cachedAt(question, index) !== undefined)
			return this.checksInState(status, watchSet, meta);
		const { lastChecks, checks } = this.#tables;
		const checkAt = (order: string) => {
			const check = checks.get(order);
			return check !== undefined && hasStatus(check) ? check : undefined;
		};
		const now = isFiltered ? undefined : lastChecks.now(question, checkAt);
		if (now !== undefined) {
			const result = this.#list(question, index, () => now.list);
			lastChecks.keep(question, result);
			return result;
		}
		const { position } = lastChecks;
		// The nodes can change between the slices.
		const nodes = isFiltered ? new Set(this.nodes(undefined, meta).value.map(({ node }) => foldCase(node))) : undefined;
		const matches = (check: CheckRecord) => hasStatus(check) && nodes?.has(foldCase(check.node)) !== false;
		return this.#checksLater(checks.clone(), matches).then((found) => {
			const isCurrent = this.#checksQuestion(status, undefined, meta).index === index;
			const result = isCurrent
				? this.#list(question, index, () => found)
				: { index: atLeastOne(index), value: Object.freeze(found) };
			if (!isFiltered) lastChecks.keep(question, result, position);
			return result;
		});
	}

	async #checksLater(
		checks: Pick<OrderedMap<CheckRecord>, "visitSome">,
		matches: (check: CheckRecord) => boolean,
	): Promise<CheckRecord[]> {
		const found: CheckRecord[] = [];
		const visit = (check: CheckRecord) => {
			if (matches(check)) found.push(check);
		};
		let after: string | undefined;
		do {
			after = checks.visitSome("", { after, countMax: checksPerSlice }, visit);
			if (after !== undefined) await this.#watches.pause();
		} while (after !== undefined);
		return found;
	}

	#checksQuestion(status: string, watchSet: WatchSet | undefined, meta: StringMap) {
		watchSet?.addTable(this.#watches, "checks");
		const isFiltered = Object.keys(meta).length > 0;
		if (isFiltered) watchSet?.addTable(this.#watches, "nodes");
		const { checks, nodes } = this.#tables.indexes;
		const wanted = status.toLowerCase();
		// Catalogs have few different texts, but many checks.
		const isWanted = new Map<string, boolean>();
		const hasStatus = (check: CheckRecord) => {
			let found = isWanted.get(check.status);
			if (found === undefined) {
				found = status === "any" || check.status.toLowerCase() === wanted;
				isWanted.set(check.status, found);
			}
			return found;
		};
		return {
			question: `state ${status} ${metaKey(meta)}`,
			index: isFiltered ? Math.max(checks, nodes) : checks,
			hasStatus,
			isFiltered,
		};
	}

	instancesByAddress(address: string, watchSet?: WatchSet): QueryResult<readonly InstanceRecord[]> {
		this.#watchAll(watchSet);
		return this.#list(`address ${address}`, this.#newestIndex(), () =>
			this.#tables.instancesAt(address).map((service) => instanceOf(this.#instanceTables, service)),
		);
	}

	/** Returns the same as `services`. If much has changed since the last call, the tags are read in slices. */
	servicesInSlices(watchSet?: WatchSet, meta: StringMap = noMeta): MaybeLater<QueryResult<readonly TaggedService[]>> {
		// Blocking queries watch for changes while the tags are read.
		this.#watchServices(watchSet, meta);
		const kept = this.#tagsFor(meta);
		const names = kept.changed();
		if (names.length <= preparedNamesMin) return this.services(watchSet, meta);
		return this.#prepareAll(names, (name) => kept.prepare(name)).then(() => this.services(watchSet, meta));
	}

	/** Returns the same as `allServices`. If much has changed since the last call, the instances are read in slices. */
	allServicesInSlices(watchSet?: WatchSet): MaybeLater<QueryResult<readonly (readonly InstanceRecord[])[]>> {
		this.#watchAll(watchSet);
		return this.#prepared(
			this.#services.changed(this.#tables.allServiceIndexes()),
			(name) => this.serviceInstances(name).value.length,
			() => this.allServices(watchSet),
		);
	}

	/** Returns the same as `allNodes`. If much has changed since the last call, the nodes are read in slices. */
	allNodesInSlices(watchSet?: WatchSet): MaybeLater<QueryResult<readonly NodeInfoRecord[]>> {
		this.#watchAll(watchSet);
		return this.#prepared(
			this.#nodes.changed(this.#tables.allNodeIndexes()),
			(name) => {
				const info = this.nodeInfo(name).value;
				return info === undefined ? 0 : info.services.length + info.checks.length;
			},
			() => this.allNodes(watchSet),
		);
	}

	/**
	 * Reads after `prepare` was called for each name, with pauses if there are many. `prepare` makes the read cheaper, and returns how many records
	 * it has looked at.
	 */
	#prepared<Value>(
		names: readonly string[],
		prepare: (name: string) => number,
		read: () => QueryResult<Value>,
	): MaybeLater<QueryResult<Value>> {
		const isLarge = this.#tables.serviceCount > namesPerSlice;
		if (names.length === 0 || (names.length <= preparedNamesMin && !isLarge)) return read();
		return this.#prepareAll(names, prepare).then(read);
	}

	async #prepareAll(names: readonly string[], prepare: (name: string) => number): Promise<void> {
		let count = 0;
		for (const name of names) {
			count += prepare(name) + 1;
			if (count < preparedPerSlice) continue;
			count = 0;
			await this.#watches.pause();
		}
		// Making the answer is a slice of its own.
		await this.#watches.pause();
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
			.map((check) => ({ check, order: compositeKey(foldCase(check.node), foldCase(check.checkId)) }))
			.sort((a, b) => (a.order < b.order ? -1 : 1))
			.map(({ check }) => check);
	}

	/** Returns the object that keeps the tags of all services. It follows the changes by itself, so it is cached without an index. */
	#tagsFor(meta: StringMap): ServiceTags {
		const cached = this.#cachedAt(tagsKey(meta), 0) as ServiceTags | undefined;
		if (cached !== undefined) return cached;
		const kept = new ServiceTags({
			changes: this.#tables.serviceChanges,
			services: () => this.#tables.allServiceIndexes(),
			indexOf: (name) => this.#tables.serviceIndex(name),
			instancesOf: (name) => this.#onNodesWith(meta, this.#tables.instances(name)),
		});
		this.#cache.set(tagsKey(meta), { index: 0, value: kept });
		return kept;
	}

	/** Returns the instances that are on nodes with these pairs. */
	#onNodesWith(meta: StringMap, instances: readonly ServiceRecord[]): readonly ServiceRecord[] {
		return Object.keys(meta).length === 0 ? instances : instances.filter(({ node }) => this.#nodeHasMeta(node, meta));
	}

	#nodeHasMeta(name: string, meta: StringMap): boolean {
		const node = this.#tables.node(name);
		return node !== undefined && hasMeta(node, meta);
	}

	/**
	 * Returns the index for a service without instances: that of the last time any service lost its last instance. If that never happened,
	 * it is the newest index of the catalog.
	 */
	#absentServiceIndex(): number {
		return this.#tables.indexes.extinction || atLeastOne(this.#newestIndex());
	}

	#newestIndex(): number {
		const { nodes, services, checks } = this.#tables.indexes;
		return Math.max(nodes, services, checks);
	}

	#list<Item>(question: string, index: number, compute: () => Item[]): QueryResult<readonly Item[]> {
		return this.#cached<readonly Item[]>(question, index, () => {
			const found = compute();
			return { value: found.length === 0 ? nothing : Object.freeze(found), recordCount: found.length };
		});
	}

	/** Returns the cached result if it was computed at this index. */
	#cachedAt(question: string, index: number): unknown {
		const cached = this.#cache.get(question);
		return cached?.index === index ? cached.value : undefined;
	}

	#cached<Value>(
		question: string,
		index: number,
		compute: () => { readonly value: Value; readonly recordCount: number },
	): QueryResult<Value> {
		const cached = this.#cachedAt(question, index);
		// The cast is safe: the question contains the method's name, and each method has one result type.
		if (cached !== undefined) return { index: atLeastOne(index), value: cached as Value };
		const { value, recordCount } = compute();
		this.#cache.set(question, { index, value }, recordCount + 1);
		return { index: atLeastOne(index), value };
	}
}

function instancesKey(name: string): string {
	return `instances ${foldCase(name)}`;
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
