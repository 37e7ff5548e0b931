import type { Instance } from "./instances.ts";

/** A server name in a backend, and the instance that is assigned to it. */
export interface Placement {
	readonly name: string;
	/**
	 * Whether this is a slot: a server that is declared in the configuration file and stays there, disabled, when its
	 * instance is gone, so that another instance can reuse it.
	 */
	readonly slot: boolean;
	/**
	 * The `Instance.key` of the assigned instance. Undefined if the server is free, or if it was found in HAProxy or its
	 * configuration file and has not been matched to an instance yet.
	 */
	readonly key?: string | undefined;
	/** Address of the current instance, or of the last one that was assigned. */
	readonly address: string;
	readonly port: number;
}

export interface Assignment {
	/** All placements. Free slots come first, starting with the one that has been free the longest. */
	readonly placements: readonly Placement[];
	/** Instances for which no server was available. */
	readonly unplaced: readonly Instance[];
}

/**
 * Assigns a server to every instance. In order of preference, an instance gets:
 *
 * 1. the server that it already has, so an instance never moves to another server;
 * 2. an existing server with the instance's address or name (this happens after disco-template has started);
 * 3. the slot that has been free the longest;
 * 4. a new server, if `canAdd` is set.
 *
 * `reserved` contains the names of the backend's unmanaged servers, which new servers must not use. Two names
 * count as the same if `identify` returns the same value for them.
 */
export function assignServers(
	previous: readonly Placement[],
	instances: readonly Instance[],
	canAdd: boolean,
	reserved: ReadonlySet<string>,
	identify: (name: string) => unknown,
): Assignment {
	const unassigned = new Map(instances.map((instance) => [instance.key, instance]));
	const assigned: Placement[] = [];
	const takenNames = new Set<string>();

	const claim = (instance: Instance | undefined, placement: Placement | undefined) => {
		if (instance === undefined || placement === undefined) return;
		unassigned.delete(instance.key);
		takenNames.add(placement.name);
		assigned.push({ ...placement, key: instance.key, address: instance.address, port: instance.port });
	};

	// Instances keep the servers that they already have.
	for (const placement of previous) if (placement.key !== undefined) claim(unassigned.get(placement.key), placement);

	// Match servers without an instance by address, and then by name.
	const unmatched = previous.filter(({ key, name }) => key === undefined && !takenNames.has(name));
	for (const findPlacement of createPlacementFinders(unmatched)) {
		for (const instance of [...unassigned.values()]) {
			const placement = findPlacement(instance);
			if (placement !== undefined && !takenNames.has(placement.name)) claim(instance, placement);
		}
	}

	// Give the remaining instances a free slot or a new server.
	const availableSlots = previous.filter(({ name, slot }) => slot && !takenNames.has(name)).values();
	const existingNames = new Set([...reserved, ...previous.map(({ name }) => name)].map(identify));
	const unplaced: Instance[] = [];
	for (const instance of unassigned.values()) {
		const slot = availableSlots.next().value;
		if (slot !== undefined) claim(instance, slot);
		else if (canAdd) {
			const name = unusedName(instance, (each) => existingNames.has(identify(each)));
			existingNames.add(identify(name));
			claim(instance, { name, slot: false, address: instance.address, port: instance.port });
		} else unplaced.push(instance);
	}

	// Slots are reused in this order, so a slot that has just become free is reused last.
	const freeSlots = previous.filter(({ name, slot }) => slot && !takenNames.has(name));
	const alreadyFree = freeSlots.filter(({ key }) => key === undefined);
	const justFreed = freeSlots.filter(({ key }) => key !== undefined).map(({ key: _, ...placement }) => placement);
	return { placements: [...alreadyFree, ...justFreed, ...assigned], unplaced };
}

/** Returns the functions that look up an existing server for an instance, in order of preference. */
function createPlacementFinders(
	placements: readonly Placement[],
): readonly ((instance: Instance) => Placement | undefined)[] {
	const byEndpoint = new Map(placements.map((placement) => [endpointKey(placement), placement]));
	const byName = new Map(placements.map((placement) => [placement.name, placement]));

	return [
		(instance) => byEndpoint.get(endpointKey(instance)),
		({ longLabel }) => byName.get(longLabel),
		({ label }) => byName.get(label),
	];
}

const endpointKey = ({ address, port }: Placement | Instance) => `${address} ${port}`;

/** Returns a server name for an instance that is not taken, preferring the shortest form. */
function unusedName({ label, longLabel }: Instance, isTaken: (name: string) => boolean): string {
	if (!isTaken(label)) return label;
	if (!isTaken(longLabel)) return longLabel;
	for (let number = 2; ; number++) if (!isTaken(`${longLabel}_${number}`)) return `${longLabel}_${number}`;
}
