import type { HostNetwork } from "./host-network.ts";

/** The addresses and ports at which a container receives requests. */
export interface Footprint {
	readonly name: string;
	/** Its addresses on the bridges of this machine. */
	readonly endpoints: readonly { readonly address: string; readonly mac: string }[];
	/** The ports of its services, if it uses the host's network. */
	readonly hostPorts: readonly number[];
}

/**
 * Detects containers that stop while Docker is unreachable.
 *
 * Neither an IP address nor a MAC address identifies a container, because old engines derive one from the other.
 * However, each start creates a new interface on the bridge or, in the host's network, a new listening socket. This
 * class records the interfaces and sockets when the outage begins, and watches them for changes.
 */
export class Outage {
	readonly #network: HostNetwork;
	readonly #footprints: Map<string, Footprint>;
	readonly #interfaces: ReadonlySet<string>;
	readonly #listeners: ReadonlyMap<number, readonly string[]>;
	readonly #interfaceByMac = new Map<string, string>();

	/** `footprints` describes the running containers, by container ID. */
	constructor(footprints: ReadonlyMap<string, Footprint>, network: HostNetwork) {
		this.#network = network;
		this.#footprints = new Map(footprints);
		this.#interfaces = network.interfaces();
		this.#listeners = this.#readListeners();
	}

	/** Looks up the interfaces that are still unknown, and returns the addresses for which no interface was found. */
	locate(): readonly string[] {
		const unlocated = () =>
			[...this.#footprints.values()]
				.flatMap(({ endpoints }) => endpoints)
				.filter(({ mac }) => !this.#interfaceByMac.has(mac));
		const missing = unlocated();
		if (missing.length === 0) return [];

		const seen = this.#network.interfacesByMac();
		for (const { mac } of missing) {
			const name = seen.get(mac);
			// Ignore an interface that was created after the outage began. It belongs to a new container with the same MAC
			// address.
			if (name !== undefined && this.#interfaces.has(name)) this.#interfaceByMac.set(mac, name);
		}
		return unlocated().map(({ address }) => address);
	}

	/** Returns the IDs of the containers whose addresses can no longer be trusted. Each ID is returned only once. */
	takeLost(): readonly string[] {
		const interfaces = this.#network.interfaces();
		const hasNewInterface = [...interfaces].some((name) => !this.#interfaces.has(name));
		const isEndpointGone = ({ mac }: Footprint["endpoints"][number]) => {
			const name = this.#interfaceByMac.get(mac);
			// An address without a known interface is safe only until a new container appears that could have been given it.
			return name === undefined ? hasNewInterface : !interfaces.has(name);
		};

		const listeners = this.#readListeners();
		const hasListenerChanged = (port: number) => {
			const [before, now] = [this.#listeners.get(port) ?? [], listeners.get(port) ?? []];
			return before.length + now.length > 0 && !now.some((inode) => before.includes(inode));
		};

		const lost = [...this.#footprints]
			.filter(([, { endpoints, hostPorts }]) => endpoints.some(isEndpointGone) || hostPorts.some(hasListenerChanged))
			.map(([id]) => id);
		for (const id of lost) this.#footprints.delete(id);
		return lost;
	}

	#readListeners(): ReadonlyMap<number, readonly string[]> {
		const isNeeded = [...this.#footprints.values()].some(({ hostPorts }) => hostPorts.length > 0);
		return isNeeded ? this.#network.listeners() : new Map();
	}
}
