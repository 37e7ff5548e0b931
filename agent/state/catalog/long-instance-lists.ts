import { compositeKey, foldCase } from "../byte-order.ts";
import type { OrderedMap } from "../ordered-map.ts";
import type { CheckRecord, InstanceRecord, NodeRecord, ServiceRecord } from "../records.ts";

/** Number of instances that are read in one slice, which takes a few milliseconds. */
const instancesPerSlice = 512;
/** Lists up to this length are read in one piece. */
const shortListMax = 2_048;

/** The tables that the instances of a service are made from. */
export interface InstanceTables {
	/** Keyed by node. */
	readonly nodes: OrderedMap<NodeRecord>;
	/** Keyed by service name, node, service ID. */
	readonly instances: OrderedMap<ServiceRecord>;
	/** Keyed by node, service ID (empty for checks of the node), check ID. */
	readonly checks: OrderedMap<CheckRecord>;
}

/** Returns a service with its node and the checks that count for it. */
export function instanceOf({ nodes, checks }: InstanceTables, service: ServiceRecord): InstanceRecord {
	const name = foldCase(service.node);
	const node = nodes.get(compositeKey(name));
	if (node === undefined) throw new Error(`invariant broken: service ${service.id} without its node ${service.node}`);
	const all = checks.prefixed(compositeKey(name, "")).concat(checks.prefixed(compositeKey(name, foldCase(service.id))));
	return Object.freeze({ node, service, checks: Object.freeze(all) });
}

/** Reads services with many instances in slices. It makes one list of a service at a time, however often the service changes. */
export class LongInstanceLists {
	readonly #tables: InstanceTables;
	readonly #pause: () => Promise<void>;
	readonly #underWay = new Map<string, { readonly index: number; readonly list: Promise<InstanceRecord[]> }>();

	constructor(tables: InstanceTables, pause: () => Promise<void>) {
		this.#tables = tables;
		this.#pause = pause;
	}

	isLong(name: string): boolean {
		const range = { after: undefined, countMax: shortListMax };
		return this.#tables.instances.visitSome(compositeKey(foldCase(name)), range, () => undefined) !== undefined;
	}

	/**
	 * Resolves with the instances as they are now; `index` is the service's. If an older list is still being made, resolves with undefined
	 * when that one is complete, and the caller has to ask again.
	 */
	read(name: string, index: number): Promise<InstanceRecord[] | undefined> {
		const prefix = compositeKey(foldCase(name));
		const underWay = this.#underWay.get(prefix);
		if (underWay !== undefined) return underWay.list.then((list) => (underWay.index === index ? list : undefined));
		const list = this.#inSlices(prefix).finally(() => this.#underWay.delete(prefix));
		this.#underWay.set(prefix, { index, list });
		return list;
	}

	async #inSlices(prefix: string): Promise<InstanceRecord[]> {
		const { nodes, instances, checks } = this.#tables;
		const copy = { nodes: nodes.clone(), instances: instances.clone(), checks: checks.clone() };
		const found: InstanceRecord[] = [];
		let after: string | undefined;
		do {
			await this.#pause();
			const range = { after, countMax: instancesPerSlice };
			after = copy.instances.visitSome(prefix, range, (service) => found.push(instanceOf(copy, service)));
		} while (after !== undefined);
		return found;
	}
}
