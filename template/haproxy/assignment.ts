import type { Instance } from "./instances.ts";

/** A server name in a backend, and the instance that is assigned to it. */
export interface Place {
	readonly name: string;
	/** Whether this is a slot: a server that remains after its instance is gone. */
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
	readonly places: readonly Place[];
	/** Instances for which no server was available. */
	readonly homeless: readonly Instance[];
}

const noNames: ReadonlySet<string> = new Set();

/**
 * Assigns a server to every instance. In order of preference, an instance gets:
 *
 * 1. the server that it already has, which it keeps for as long as it exists;
 * 2. a server with its address or its name (after disco-template has started);
 * 3. the slot that has been free the longest;
 * 4. a new server, if `canAdd` is set.
 *
 * `reserved` contains the names of other servers in the backend.
 */
export function assign(
	before: readonly Place[],
	instances: readonly Instance[],
	canAdd: boolean,
	reserved: ReadonlySet<string> = noNames,
): Assignment {
	const open = new Map(instances.map((instance) => [instance.key, instance]));
	const placeOf = new Map<string, Place>();
	const taken = new Set<string>();

	const settle = (instance: Instance | undefined, place: Place | undefined) => {
		if (instance === undefined || place === undefined) return;
		open.delete(instance.key);
		taken.add(place.name);
		placeOf.set(instance.key, place);
	};

	// Instances keep the servers that they already have.
	for (const place of before) if (place.key !== undefined) settle(open.get(place.key), place);

	// Match servers without an instance by address, and then by name.
	const found = before.filter(({ key, name }) => key === undefined && !taken.has(name));
	const byEndpoint = new Map(found.map((place) => [endpointOf(place), place]));
	const byName = new Map(found.map((place) => [place.name, place]));
	for (const placeFor of [
		(instance: Instance) => byEndpoint.get(endpointOf(instance)),
		({ longLabel }: Instance) => byName.get(longLabel),
		({ label }: Instance) => byName.get(label),
	]) {
		for (const instance of [...open.values()]) {
			const place = placeFor(instance);
			if (place !== undefined && !taken.has(place.name)) settle(instance, place);
		}
	}

	// Give the remaining instances a free slot or a new server.
	const free = before.filter(({ name, slot }) => slot && !taken.has(name)).values();
	const names = new Set([...reserved, ...before.map(({ name }) => name)]);
	const homeless: Instance[] = [];
	for (const instance of open.values()) {
		const slot = free.next().value;
		if (slot !== undefined) settle(instance, slot);
		else if (canAdd) {
			const name = freshName(instance, names);
			names.add(name);
			settle(instance, { name, slot: false, address: instance.address, port: instance.port });
		} else homeless.push(instance);
	}

	const ownerOf = new Map([...placeOf].map(([key, { name }]) => [name, key]));
	const instanceOf = new Map(instances.map((instance) => [instance.key, instance]));
	const stays = (place: Place): Place[] => {
		const instance = instanceOf.get(ownerOf.get(place.name) ?? "");
		if (instance === undefined) return [];
		return [{ ...place, key: instance.key, address: instance.address, port: instance.port }];
	};

	const all = [...before, ...[...placeOf.values()].filter((place) => !before.includes(place))];
	const places = [
		...all.filter(({ name, slot, key }) => slot && key === undefined && !taken.has(name)),
		// Slots that have just become free are reused last.
		...all
			.filter(({ name, slot, key }) => slot && key !== undefined && !taken.has(name))
			.map(({ key: _, ...place }) => place),
		...all.flatMap(stays),
	];
	return { places, homeless };
}

const endpointOf = ({ address, port }: Place | Instance) => `${address} ${port}`;

function freshName({ label, longLabel }: Instance, names: ReadonlySet<string>): string {
	if (!names.has(label)) return label;
	if (!names.has(longLabel)) return longLabel;
	for (let number = 2; ; number++) if (!names.has(`${longLabel}_${number}`)) return `${longLabel}_${number}`;
}
