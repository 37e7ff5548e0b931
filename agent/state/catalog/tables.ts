import { compositeKey, foldCase } from "../byte-order.ts";
import { deepFreeze } from "../freeze.ts";
import type { Journal } from "../journal.ts";
import { ListCache } from "../list-cache.ts";
import { OrderedMap } from "../ordered-map.ts";
import { RecentChanges } from "../recent-changes.ts";
import type { CheckRecord, NodeRecord, ServiceRecord } from "../records.ts";
import { checkBytes, recordBytes, serviceBytes } from "../sizes.ts";
import type { Timeline } from "../timeline.ts";
import { checkChange, nodeChange, serviceChange, withLastChecks } from "../timeline-changes.ts";
import type { TableName, Watches } from "../watches.ts";
import type { InstanceTables } from "./long-instance-lists.ts";

/**
 * The log index of the last change to each table (0: never). `extinction` (Consul's term) is the latest index at which
 * any service lost its last instance.
 */
export interface CatalogIndexes {
	readonly nodes: number;
	readonly services: number;
	readonly checks: number;
	readonly extinction: number;
	/**
	 * Last change to any named check, which is a node check that has a service name but no service ID. Queries for a
	 * service's checks find it by that name.
	 */
	readonly namedChecks: number;
}

const noIndexes: CatalogIndexes = Object.freeze({ nodes: 0, services: 0, checks: 0, extinction: 0, namedChecks: 0 });

export interface NodeIndexes {
	/** The node's lowercase name. */
	readonly node: string;
	/** Last change to the node or its services. */
	readonly services: number;
	/** Last change to the node's checks, including those of its services. */
	readonly checks: number;
}

export interface ServiceIndex {
	/** The service's lowercase name. */
	readonly service: string;
	/** Last change to an instance, its node, or a check that applies to it. */
	readonly index: number;
}

/**
 * Stores nodes, services and checks, together with the log indexes at which they last changed. Every put and remove
 * advances those indexes and wakes the blocking queries that depend on the record, so callers should write only real
 * changes. Callers also guarantee that a service's node exists, and that a check's node and service (if any) exist.
 */
export class CatalogTables {
	readonly #watches: Watches;
	readonly #journal: Journal;
	readonly #timeline: Timeline;
	readonly #dependents: CatalogDependents;
	readonly #nodes: OrderedMap<NodeRecord>;
	/** Keyed by node, service ID. */
	readonly #services: OrderedMap<ServiceRecord>;
	/** Keyed by node, check ID. */
	readonly #checks: OrderedMap<CheckRecord>;
	readonly #nodeIndexes: OrderedMap<NodeIndexes>;
	readonly #serviceIndexes: OrderedMap<ServiceIndex>;
	#indexes = noIndexes;
	/** The lowercase names of the services whose index has advanced. */
	readonly serviceChanges = new RecentChanges();
	/** Caches long lists of checks, ordered by node, then check ID. */
	readonly checkLists = new ListCache(checkSortKey);

	// Secondary indexes, derived from the tables above.
	readonly #nodeNamesById: OrderedMap<string>;
	/** Keyed by service name, node, service ID. */
	readonly #instances: OrderedMap<ServiceRecord>;
	/** Keyed by node, service ID, check ID. */
	readonly #serviceChecks: OrderedMap<CheckRecord>;
	/**
	 * Like `#serviceChecks`, but for node checks, whose service ID is empty. They have their own small map, because every
	 * read of an instance has to search them.
	 */
	readonly #nodeChecks: OrderedMap<CheckRecord>;
	/** Keyed by service name, node, check ID. */
	readonly #namedChecks: OrderedMap<CheckRecord>;
	/** The instances that have an address, keyed by address, service name, node, service ID. */
	readonly #instancesByAddress: OrderedMap<ServiceRecord>;
	/** The checks that are not passing, keyed by node, check ID. */
	readonly #failingChecks: OrderedMap<CheckRecord>;

	constructor(
		watches: Watches,
		{ journal, timeline }: { readonly journal: Journal; readonly timeline: Timeline },
		dependents: CatalogDependents,
	) {
		this.#watches = watches;
		this.#journal = journal;
		this.#timeline = timeline;
		this.#dependents = dependents;

		this.#nodes = new OrderedMap<NodeRecord>(journal, recordBytes);
		this.#services = new OrderedMap<ServiceRecord>(journal, serviceBytes);
		this.#checks = new OrderedMap<CheckRecord>(journal, checkBytes);
		this.#nodeIndexes = new OrderedMap(journal);
		this.#serviceIndexes = new OrderedMap(journal);

		this.#nodeNamesById = new OrderedMap(journal);
		this.#instances = new OrderedMap(journal);
		this.#serviceChecks = new OrderedMap(journal);
		this.#nodeChecks = new OrderedMap(journal);
		this.#namedChecks = new OrderedMap(journal);
		this.#instancesByAddress = new OrderedMap(journal);
		this.#failingChecks = new OrderedMap(journal);
	}

	get indexes(): CatalogIndexes {
		return this.#indexes;
	}

	get sizeBytes(): number {
		return this.#nodes.sizeBytes + this.#services.sizeBytes + this.#checks.sizeBytes;
	}

	/** Number of services that have an instance. */
	get serviceCount(): number {
		return this.#serviceIndexes.size;
	}

	get nodeCount(): number {
		return this.#nodes.size;
	}

	/**
	 * Returns the indexes of all nodes, ordered by name. They may be missing for nodes that were restored from an older
	 * version's snapshot.
	 */
	allNodeIndexes(): IterableIterator<NodeIndexes> {
		return this.#nodeIndexes.values();
	}

	node(name: string): NodeRecord | undefined {
		return this.#nodes.get(compositeKey(foldCase(name)));
	}

	nodeById(id: string): NodeRecord | undefined {
		const name = id === "" ? undefined : this.#nodeNamesById.get(foldCase(id));
		return name === undefined ? undefined : this.node(name);
	}

	/** Returns all nodes, ordered by name. */
	nodes(): IterableIterator<NodeRecord> {
		return this.#nodes.values();
	}

	nodeIndexes(name: string): NodeIndexes | undefined {
		return this.#nodeIndexes.get(compositeKey(foldCase(name)));
	}

	service(node: string, id: string): ServiceRecord | undefined {
		return this.#services.get(compositeKey(foldCase(node), foldCase(id)));
	}

	/** Returns the services of a node, ordered by ID. */
	servicesOfNode(node: string): ServiceRecord[] {
		return this.#services.listByPrefix(compositeKey(foldCase(node)));
	}

	/** Returns the instances of a service, ordered by node, then service ID. */
	instances(serviceName: string): ServiceRecord[] {
		return this.#instances.listByPrefix(compositeKey(foldCase(serviceName)));
	}

	/**
	 * Returns the instances at an address, ordered by service name, node, service ID. For an instance without an address,
	 * the address of its node is used.
	 */
	instancesAt(address: string): ServiceRecord[] {
		const withOwnAddress = address === "" ? [] : this.#instancesByAddress.listByPrefix(compositeKey(address));
		const nodes = [...this.#nodes.values()].filter((node) => node.address === address);
		const withNodeAddress = nodes.flatMap(({ node }) =>
			this.servicesOfNode(node).filter((service) => service.address === ""),
		);
		if (withNodeAddress.length === 0) return withOwnAddress;

		return [...withOwnAddress, ...withNodeAddress]
			.map((service) => ({ service, order: instanceKey(service) }))
			.sort((a, b) => (a.order < b.order ? -1 : 1))
			.map(({ service }) => service);
	}

	/** Returns whether a node has an instance of a service. */
	hasInstance(serviceName: string, node: string): boolean {
		return this.#instances.firstPrefixed(compositeKey(foldCase(serviceName), foldCase(node))) !== undefined;
	}

	/** Returns every instance, ordered by service name, node, service ID. */
	allInstances(): IterableIterator<ServiceRecord> {
		return this.#instances.values();
	}

	/** Returns the indexes of all services that have an instance. */
	allServiceIndexes(): IterableIterator<ServiceIndex> {
		return this.#serviceIndexes.values();
	}

	/** Returns the index of a service, or undefined if it has no instance. */
	serviceIndex(serviceName: string): number | undefined {
		return this.#serviceIndexes.get(compositeKey(foldCase(serviceName)))?.index;
	}

	check(node: string, checkId: string): CheckRecord | undefined {
		return this.#checks.get(compositeKey(foldCase(node), foldCase(checkId)));
	}

	/** Returns the checks of a node, including those of its services, ordered by check ID. */
	checksOfNode(node: string): CheckRecord[] {
		return this.#checks.listByPrefix(compositeKey(foldCase(node)));
	}

	/**
	 * Returns the checks of one service instance, or the node's own checks if `serviceId` is empty, ordered by check ID.
	 */
	checksOfInstance(node: string, serviceId: string): CheckRecord[] {
		return this.#checksFor(serviceId).listByPrefix(compositeKey(foldCase(node), foldCase(serviceId)));
	}

	/** Returns the node checks whose `serviceName` is this service, ordered by node, then check ID. */
	namedChecks(serviceName: string): CheckRecord[] {
		return this.#namedChecks.listByPrefix(compositeKey(foldCase(serviceName)));
	}

	get instanceTables(): InstanceTables {
		return {
			nodes: this.#nodes,
			instances: this.#instances,
			nodeChecks: this.#nodeChecks,
			serviceChecks: this.#serviceChecks,
		};
	}

	/** All checks, keyed by node, then check ID. Clone the map to read it in slices. */
	get checks(): Pick<OrderedMap<CheckRecord>, "size" | "get" | "values" | "clone"> {
		return this.#checks;
	}

	get failingCount(): number {
		return this.#failingChecks.size;
	}

	/** Returns the checks whose status is not `passing`, ordered by node, then check ID. */
	failingChecks(): IterableIterator<CheckRecord> {
		return this.#failingChecks.values();
	}

	putNode(index: number, record: NodeRecord): void {
		const existing = this.node(record.node);
		this.#unindexNode(existing);
		this.#recordNodeChange(existing, record);
		this.#indexNode(deepFreeze(record));

		this.#tableChanged(index, "nodes");
		this.#watches.changed("node", foldCase(record.node));
		this.#nodeServicesChanged(index, record.node);
		this.#servicesOfNodeChanged(index, record.node);
	}

	/** Removes a node. The caller must already have removed its services and checks; `checks` were its own. */
	removeNode(index: number, record: NodeRecord, checks: readonly CheckRecord[]): void {
		const name = foldCase(record.node);
		this.#unindexNode(record);
		this.#nodes.delete(compositeKey(name));
		this.#nodeIndexes.delete(compositeKey(name));

		this.#tableChanged(index, "nodes");
		this.#watches.changed("node", name);
		this.#watches.changed("node-services", name);
		this.#recordNodeChange(record, undefined, checks);
		this.#dependents.nodeRemoved(index, record.node);
	}

	putService(index: number, record: ServiceRecord): void {
		const existing = this.service(record.node, record.id);
		// Remove the old entries from the secondary indexes only if their keys change. Otherwise they are simply
		// overwritten.
		if (existing !== undefined && (existing.service !== record.service || existing.address !== record.address))
			this.#unindexService(existing);
		this.#indexService(deepFreeze(record));
		this.#recordServiceChange(existing, record);
		// If the ID now belongs to a different service name, the previous service has lost an instance.
		if (existing !== undefined && foldCase(existing.service) !== foldCase(record.service))
			this.#instanceRemoved(index, existing.service);

		this.#tableChanged(index, "services");
		this.#nodeServicesChanged(index, record.node);
		this.#serviceChanged(index, record.service);
	}

	/** Removes a service. The caller must already have removed its checks; `checks` applied to it. */
	removeService(index: number, record: ServiceRecord, checks: readonly CheckRecord[]): void {
		this.#services.delete(compositeKey(foldCase(record.node), foldCase(record.id)));
		this.#unindexService(record);
		this.#recordServiceChange(record, undefined, checks);
		this.#tableChanged(index, "services");
		this.#nodeServicesChanged(index, record.node);
		this.#instanceRemoved(index, record.service);
	}

	putCheck(index: number, record: CheckRecord): void {
		const existing = this.check(record.node, record.checkId);
		if (existing !== undefined) this.#unindexCheck(existing);
		this.#indexCheck(deepFreeze(record));
		this.checkLists.changed(checkSortKey(record));

		this.#recordCheckChange(existing, record);
		this.#checkChanged(index, record);
		// If the check previously belonged to another service or to the node, that owner has changed, too.
		if (existing !== undefined && !belongToSameService(existing, record)) this.#checkChanged(index, existing);
		if (record.status === "critical") this.#dependents.checkFailedOrRemoved(index, record.node, record.checkId);
	}

	removeCheck(index: number, record: CheckRecord): void {
		this.#checks.delete(checkSortKey(record));
		this.checkLists.changed(checkSortKey(record));
		this.#unindexCheck(record);
		this.#recordCheckChange(record, undefined);
		this.#checkChanged(index, record);
		this.#dependents.checkFailedOrRemoved(index, record.node, record.checkId);
	}

	snapshot(): CatalogSnapshot {
		return {
			indexes: this.#indexes,
			nodes: this.#nodes.clone().values(),
			services: this.#services.clone().values(),
			checks: this.#checks.clone().values(),
			nodeIndexes: this.#nodeIndexes.clone().values(),
			serviceIndexes: this.#serviceIndexes.clone().values(),
		};
	}

	/** Loads a snapshot record into new tables. */
	load(record: CatalogRecord): void {
		switch (record.kind) {
			case "node":
				this.#indexNode(deepFreeze(record.value));
				break;
			case "service":
				this.#indexService(deepFreeze(record.value));
				break;
			case "check":
				this.#indexCheck(deepFreeze(record.value));
				break;
			case "node-indexes":
				this.#nodeIndexes.set(compositeKey(record.value.node), Object.freeze(record.value));
				break;
			case "service-index":
				this.#serviceIndexes.set(compositeKey(record.value.service), Object.freeze(record.value));
				break;
		}
	}

	/** Sets the indexes at the end of a restore. Snapshots from older versions lack some of them. */
	loadIndexes(indexes: Partial<CatalogIndexes>): void {
		this.#indexes = Object.freeze({ ...noIndexes, ...indexes });
	}

	#recordNodeChange(
		before: NodeRecord | undefined,
		after: NodeRecord | undefined,
		lastChecks: readonly CheckRecord[] = [],
	): void {
		const change = this.#timeline.isRecording ? nodeChange(before, after) : undefined;
		if (change === undefined) return;
		this.#timeline.add(withLastChecks(change, lastChecks));
		this.#timeline.touch("node", change.node ?? "", after !== undefined);
	}

	#recordServiceChange(
		before: ServiceRecord | undefined,
		after: ServiceRecord | undefined,
		lastChecks: readonly CheckRecord[] = [],
	): void {
		const change = this.#timeline.isRecording ? serviceChange(before, after) : undefined;
		if (change === undefined) return;
		this.#timeline.add(withLastChecks(change, lastChecks));
		if (before !== undefined && before.service !== after?.service) this.#touchService(before.service);
		if (after !== undefined) {
			const exists = true;
			this.#timeline.touch("service", after.service, exists);
		}
	}

	#recordCheckChange(before: CheckRecord | undefined, after: CheckRecord | undefined): void {
		const change = this.#timeline.isRecording ? checkChange(before, after) : undefined;
		if (change === undefined) return;

		this.#timeline.add(change);
		// A first result that fails leaves the status as it was.
		if (change.before === change.after) return;

		if (change.serviceName !== undefined) this.#touchService(change.serviceName);
		else {
			// A node check affects the health of the node and of every service on it.
			const { node = "" } = change;
			this.#timeline.touch("node", node, this.node(node) !== undefined);
			for (const { service } of this.servicesOfNode(node)) this.#touchService(service);
		}
	}

	#touchService(name: string): void {
		const hasInstances = this.#instances.firstPrefixed(compositeKey(foldCase(name))) !== undefined;
		this.#timeline.touch("service", name, hasInstances);
	}

	#indexNode(record: NodeRecord): void {
		const name = foldCase(record.node);
		this.#nodes.set(compositeKey(name), record);
		if (record.id !== "") this.#nodeNamesById.set(foldCase(record.id), name);
	}

	#unindexNode(record: NodeRecord | undefined): void {
		// Remove the entry only if the ID still maps to this node. During a rename, it already maps to the new name.
		if (record !== undefined && this.#nodeNamesById.get(foldCase(record.id)) === foldCase(record.node))
			this.#nodeNamesById.delete(foldCase(record.id));
	}

	#indexService(record: ServiceRecord): void {
		this.#services.set(compositeKey(foldCase(record.node), foldCase(record.id)), record);
		this.#instances.set(instanceKey(record), record);
		if (record.address !== "") this.#instancesByAddress.set(compositeKey(record.address) + instanceKey(record), record);
	}

	#unindexService(record: ServiceRecord): void {
		this.#instances.delete(instanceKey(record));
		if (record.address !== "") this.#instancesByAddress.delete(compositeKey(record.address) + instanceKey(record));
	}

	#checksFor(serviceId: string): OrderedMap<CheckRecord> {
		return serviceId === "" ? this.#nodeChecks : this.#serviceChecks;
	}

	#indexCheck(record: CheckRecord): void {
		this.#checks.set(compositeKey(foldCase(record.node), foldCase(record.checkId)), record);
		this.#checksFor(record.serviceId).set(checkKey(record), record);
		if (isNamedCheck(record)) this.#namedChecks.set(namedCheckKey(record), record);
		if (isFailing(record))
			this.#failingChecks.set(compositeKey(foldCase(record.node), foldCase(record.checkId)), record);
	}

	#unindexCheck(record: CheckRecord): void {
		this.#checksFor(record.serviceId).delete(checkKey(record));
		if (isNamedCheck(record)) this.#namedChecks.delete(namedCheckKey(record));
		if (isFailing(record)) this.#failingChecks.delete(compositeKey(foldCase(record.node), foldCase(record.checkId)));
	}

	#tableChanged(index: number, table: TableName & keyof CatalogIndexes): void {
		this.#advanceIndex(table, index);
		this.#watches.changed("table", table);
	}

	#advanceIndex(name: keyof CatalogIndexes, index: number): void {
		const before = this.#indexes;
		if (before[name] === index) return;

		this.#journal.onRollback(() => {
			this.#indexes = before;
		});
		const { nodes, services, checks, extinction, namedChecks } = before;
		const updated = { nodes, services, checks, extinction, namedChecks };
		updated[name] = index;
		this.#indexes = Object.freeze(updated);
	}

	#nodeServicesChanged(index: number, node: string): void {
		this.#advanceNodeIndexes(node, { services: index });
		this.#watches.changed("node-services", foldCase(node));
	}

	#checkChanged(index: number, check: CheckRecord): void {
		this.#tableChanged(index, "checks");
		this.#advanceNodeIndexes(check.node, { checks: index });
		this.#watches.changed("node-checks", foldCase(check.node));

		if (check.serviceId === "") {
			this.#servicesOfNodeChanged(index, check.node);
			if (!isNamedCheck(check)) return;
			this.#advanceIndex("namedChecks", index);
			this.#watches.changed("named-checks", foldCase(check.serviceName));
			return;
		}

		const service = this.service(check.node, check.serviceId);
		if (service !== undefined) this.#serviceChanged(index, service.service);
	}

	#advanceNodeIndexes(node: string, updated: Partial<NodeIndexes>): void {
		const name = foldCase(node);
		const key = compositeKey(name);
		const before = this.#nodeIndexes.get(key) ?? { node: name, services: 0, checks: 0 };
		const { services = before.services, checks = before.checks } = updated;
		this.#nodeIndexes.set(key, Object.freeze({ node: name, services, checks }));
	}

	/** Marks all services of a node as changed, because results for a service include the node's fields and checks. */
	#servicesOfNodeChanged(index: number, node: string): void {
		for (const { service } of this.servicesOfNode(node)) this.#serviceChanged(index, service);
	}

	#serviceChanged(index: number, serviceName: string): void {
		const service = foldCase(serviceName);
		this.#serviceIndexes.set(compositeKey(service), Object.freeze({ service, index }));
		this.serviceChanges.add(service);
		this.#watches.changed("service", service);
	}

	/**
	 * Updates a service's index after it lost an instance. If that was its last one, the index is dropped and
	 * `extinction` advances instead.
	 */
	#instanceRemoved(index: number, serviceName: string): void {
		const service = foldCase(serviceName);
		if (this.#instances.firstPrefixed(compositeKey(service)) !== undefined) {
			this.#serviceChanged(index, service);
			return;
		}

		this.#serviceIndexes.delete(compositeKey(service));
		this.serviceChanges.add(service);
		this.#advanceIndex("extinction", index);
		this.#dependents.serviceRemoved(service);
		this.#watches.changed("service", service);
	}
}

/** Receives the changes that invalidate data outside of these tables: sessions, coordinates and cached results. */
export interface CatalogDependents {
	/** Called when a check becomes critical, is written again while critical, or is removed. */
	checkFailedOrRemoved(index: number, node: string, checkId: string): void;
	/** Called when a node is removed or renamed. */
	nodeRemoved(index: number, node: string): void;
	/** Called when a service loses its last instance. */
	serviceRemoved(name: string): void;
}

/** One record of the catalog in a snapshot. */
export type CatalogRecord =
	| { readonly kind: "node"; readonly value: NodeRecord }
	| { readonly kind: "service"; readonly value: ServiceRecord }
	| { readonly kind: "check"; readonly value: CheckRecord }
	| { readonly kind: "node-indexes"; readonly value: NodeIndexes }
	| { readonly kind: "service-index"; readonly value: ServiceIndex };

/** A consistent view of the tables, which later writes do not change. */
export interface CatalogSnapshot {
	readonly indexes: CatalogIndexes;
	readonly nodes: IterableIterator<NodeRecord>;
	readonly services: IterableIterator<ServiceRecord>;
	readonly checks: IterableIterator<CheckRecord>;
	readonly nodeIndexes: IterableIterator<NodeIndexes>;
	readonly serviceIndexes: IterableIterator<ServiceIndex>;
}

function instanceKey(record: ServiceRecord): string {
	return compositeKey(foldCase(record.service), foldCase(record.node), foldCase(record.id));
}

function checkKey(record: CheckRecord): string {
	return compositeKey(foldCase(record.node), foldCase(record.serviceId), foldCase(record.checkId));
}

function checkSortKey({ node, checkId }: CheckRecord): string {
	return compositeKey(foldCase(node), foldCase(checkId));
}

function namedCheckKey(record: CheckRecord): string {
	return compositeKey(foldCase(record.serviceName), foldCase(record.node), foldCase(record.checkId));
}

/** Returns whether this is a node check that has a service name but no service ID. */
function isNamedCheck({ serviceId, serviceName }: CheckRecord): boolean {
	return serviceId === "" && serviceName !== "";
}

function isFailing({ status }: CheckRecord): boolean {
	return status !== "passing";
}

function belongToSameService(a: CheckRecord, b: CheckRecord): boolean {
	if (foldCase(a.serviceId) !== foldCase(b.serviceId)) return false;
	// Checks without a service ID can still be attached to a service by name.
	return a.serviceId !== "" || foldCase(a.serviceName) === foldCase(b.serviceName);
}
