import type { Container } from "./container.ts";
import type { DockerListing } from "./docker.ts";

const modePrefix = "container:";

/**
 * Tracks containers that share the network of another container (`--network container:vpn`), which is called the owner.
 * Their address is valid only while the owner is running, so they must be inspected again when it changes.
 */
export class SharedNetworks {
	/** Maps each such container to the IDs of the containers that it depends on. */
	readonly #owners = new Map<string, Set<string>>();
	/** The digest of each running container in the previous listing, by container ID. */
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

		// Follow the chain of references, because the referenced container can itself use the network of a third one. A
		// reference can be a name, so the ID is recorded as well.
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
	 * Returns the containers that share a network and must be inspected again, because they or their owner have stopped
	 * or changed since the previous listing. This catches changes whose events were missed.
	 */
	findOutdated(listing: readonly DockerListing[]): readonly string[] {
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
