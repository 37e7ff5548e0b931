import { type Steps, sharedSteps } from "../../../lib/async/steps.ts";
import { brokenInvariantText } from "../../../lib/errors.ts";
import { compositeKey, foldCase } from "../byte-order.ts";
import type { OrderedMap } from "../ordered-map.ts";
import type { CheckRecord, InstanceRecord, NodeRecord, ServiceRecord } from "../records.ts";

/** Number of instances that are read in one step, which takes a few milliseconds. */
const instancesPerStep = 512;
/** Lists up to this length are read in a single step. */
const shortListMax = 2_048;

/** The tables from which a service's instances are built. */
export interface InstanceTables {
	/** Keyed by node. */
	readonly nodes: OrderedMap<NodeRecord>;
	/** Keyed by service name, node, service ID. */
	readonly instances: OrderedMap<ServiceRecord>;
	/** The node checks, which belong to no service. Keyed by node, an empty service ID, and check ID. */
	readonly nodeChecks: OrderedMap<CheckRecord>;
	/** Keyed by node, service ID, check ID. */
	readonly serviceChecks: OrderedMap<CheckRecord>;
}

/** Combines a service with its node and the checks that apply to it. */
export function buildInstance(
	{ nodes, nodeChecks, serviceChecks }: InstanceTables,
	service: ServiceRecord,
): InstanceRecord {
	const name = foldCase(service.node);
	const nodeKey = compositeKey(name);
	const node = nodes.get(nodeKey);
	if (node === undefined)
		throw new Error(`${brokenInvariantText}: service ${service.id} refers to the missing node ${service.node}`);

	const checksOnNode = nodeChecks.listByPrefix(nodeKey);
	const checksOnService = serviceChecks.listByPrefix(compositeKey(name, foldCase(service.id)));
	return Object.freeze({ node, service, checks: Object.freeze(checksOnNode.concat(checksOnService)) });
}

/**
 * Reads services with many instances in steps, so that the event loop is not blocked. Concurrent readers share the
 * work: at most one list per service is being built at any time, however often the service changes.
 */
export class LongInstanceLists {
	readonly #tables: InstanceTables;
	readonly #inFlight = new Map<string, { readonly index: number; readonly list: () => Steps<InstanceRecord[]> }>();

	constructor(tables: InstanceTables) {
		this.#tables = tables;
	}

	/** Returns whether a service has too many instances to read in a single step. */
	isLong(name: string): boolean {
		const range = { after: undefined, countMax: shortListMax };
		// `visitSome` returns a key only if more instances follow.
		return this.#tables.instances.visitSome(compositeKey(foldCase(name)), range, () => undefined) !== undefined;
	}

	/**
	 * Returns the instances as they were at the first step. `index` is the service's current index. If a list for an
	 * older index is still being built, this helps to finish that list and returns undefined, and the caller must try
	 * again.
	 */
	*read(name: string, index: number): Steps<InstanceRecord[] | undefined> {
		const prefix = compositeKey(foldCase(name));
		const isJoining = this.#inFlight.has(prefix);
		const inFlight = this.#inFlight.get(prefix) ?? { index, list: sharedSteps(this.#collect(prefix)) };
		this.#inFlight.set(prefix, inFlight);

		try {
			// One change can wake thousands of readers. Yield first, so that they do not all run a step in the same iteration
			// of the event loop.
			if (isJoining) yield;
			const list = yield* inFlight.list();
			return inFlight.index === index ? list : undefined;
		} finally {
			if (this.#inFlight.get(prefix) === inFlight) this.#inFlight.delete(prefix);
		}
	}

	*#collect(prefix: string): Steps<InstanceRecord[]> {
		const { nodes, instances, nodeChecks, serviceChecks } = this.#tables;
		// Read from copies, which are cheap, so that writes between the steps do not affect the list.
		const copy = {
			nodes: nodes.clone(),
			instances: instances.clone(),
			nodeChecks: nodeChecks.clone(),
			serviceChecks: serviceChecks.clone(),
		};

		const found: InstanceRecord[] = [];
		let after: string | undefined;
		do {
			yield;
			const range = { after, countMax: instancesPerStep };
			after = copy.instances.visitSome(prefix, range, (service) => found.push(buildInstance(copy, service)));
		} while (after !== undefined);
		return found;
	}
}
