import type { Container } from "./container.ts";
import type { DockerListing } from "./docker.ts";

const modePrefix = "container:";

/**
 * Tracks containers that share the network of another container (`--network container:vpn`), because their address is
 * valid only while that owner is running.
 */
export class SharedNetworks {
	/** Maps each such container to the IDs of the containers that it depends on. */
	readonly #owners = new Map<string, Set<string>>();
	#digests: ReadonlyMap<string, string> = new Map();

	/**
	 * Returns the container whose network this one uses. Returns undefined if it has its own network, or if the owner has
	 * stopped.
	 */
	async findOwner(
		container: Container,
		inspectRunning: (id: string) => Promise<Container | undefined>,
	): Promise<Container | undefined> {
		const chain = new Set<string>();
		let owner: Container | undefined = container;

		// The referenced container can itself use the network of a third one.
		while (owner?.networkMode.startsWith(modePrefix)) {
			const reference = owner.networkMode.slice(modePrefix.length);
			if (chain.has(reference)) return undefined;

			this.#owners.set(container.id, chain.add(reference));
			owner = await inspectRunning(reference);
			if (owner !== undefined) chain.add(owner.id);
		}
		return owner === container ? undefined : owner;
	}

	/** Returns the containers that use the network of this one. */
	dependents(ownerId: string): readonly string[] {
		return [...this.#owners].flatMap(([id, owners]) => (owners.has(ownerId) ? id : []));
	}

	/**
	 * Returns the containers whose owner has stopped or changed since the previous listing. This makes up for missed
	 * events.
	 */
	outdated(listing: readonly DockerListing[]): readonly string[] {
		const previous = this.#digests;
		const digests = new Map(listing.filter(({ running }) => running).map(({ id, digest }) => [id, digest]));
		this.#digests = digests;

		const hasChanged = (id: string) => previous.get(id) !== digests.get(id);
		return [...this.#owners].flatMap(([id, owners]) => ([id, ...owners].some(hasChanged) ? id : []));
	}

	forget(containerId: string): void {
		this.#owners.delete(containerId);
	}
}
