import { type Clock, pause } from "../../lib/env/index.ts";
import { errorMessage } from "../../lib/errors.ts";
import type { Logger } from "../../lib/log/index.ts";
import { type Container, macAddress } from "../docker/container.ts";
import type { Docker, DockerEvent } from "../docker/docker.ts";
import type { WantedService } from "../mapping/registration.ts";
import type { ServiceSource } from "../mapping/service-source.ts";
import type { HostNetwork } from "./host-network.ts";
import { type Footprint, Outage } from "./outage.ts";

/**
 * The polling interval. It is shorter than the time that Docker needs to remove a container and start another at the
 * same address, so the old services are removed before the new container can receive their requests.
 */
const pollMs = 50;
/**
 * The numbers of the polls at which containers are probed if no bridge has seen them yet. The last two come after 6 and
 * 7 seconds, because the kernel can take five seconds to refresh a stale ARP entry, and until then a probe may not
 * reach the container.
 */
const probingPolls = new Set([0, 1, 2, 20, 120, 140]);

interface OutageGuardOptions {
	readonly network: HostNetwork;
	readonly clock: Clock;
	readonly logger: Logger;
	readonly signal: AbortSignal;
}

/**
 * Deregisters containers that stop while Docker is unreachable, because a new container may be given their addresses.
 * All other containers keep their services.
 *
 * The guard records each container's footprint (its addresses and ports). When Docker's event stream ends, it polls the
 * kernel's network state for changes to those footprints, until the stream is open again and a listing has succeeded.
 */
export class OutageGuard {
	readonly #docker: Docker;
	readonly #options: OutageGuardOptions;
	readonly #footprints = new Map<string, Footprint>();
	#isFollowing = false;
	/** Stops the polling. Undefined while Docker is reachable. */
	#polling: AbortController | undefined;

	constructor(docker: Docker, options: OutageGuardOptions) {
		this.#docker = docker;
		this.#options = options;
	}

	/**
	 * Returns a wrapper around the Docker client that emits a `destroy` event for each container that seems to have
	 * stopped during an outage. If the container is in fact still running, the next listing registers it again.
	 */
	get docker(): Docker {
		const docker = this.#docker;

		return {
			...docker,
			list: async (options) => {
				const known = [...this.#footprints.keys()];
				const wasFollowing = this.#isFollowing;
				const listing = await docker.list(options);

				const running = new Set(listing.flatMap((each) => (each.running ? each.id : [])));
				for (const id of known) if (!running.has(id)) this.#footprints.delete(id);
				// The outage is over only if the stream was open throughout the listing, so that no change can have been
				// missed.
				if (wasFollowing && this.#isFollowing) this.#stopPolling();
				return listing;
			},
			follow: (options) => this.#follow(options),
		};
	}

	/** Wraps a service source so that it records where each container receives its requests. */
	wrapServiceSource(servicesOf: ServiceSource): ServiceSource {
		return async (container, peer, ...others) => {
			const mapped = await servicesOf(container, peer, ...others);
			this.#footprints.set(container.id, this.#buildFootprint(container.name, peer ?? container, mapped.services));
			return mapped;
		};
	}

	#buildFootprint(name: string, owner: Container, services: readonly WantedService[]): Footprint {
		const endpoints = Object.entries(owner.addresses)
			.filter(([, address]) => this.#options.network.isBridged(address))
			.map(([network, address]) => ({ address, mac: macAddress(owner, network) }));
		const hostPorts = owner.networkMode === "host" ? services.map(({ port }) => port) : [];

		return { name, endpoints, hostPorts };
	}

	async #follow({ signal, onOpen, onEvent }: Parameters<Docker["follow"]>[0]): Promise<void> {
		const handleOpen = () => {
			this.#isFollowing = true;
			onOpen();
		};

		try {
			await this.#docker.follow({ signal, onOpen: handleOpen, onEvent });
		} finally {
			if (this.#isFollowing) this.#startPolling(onEvent);
			this.#isFollowing = false;
		}
	}

	#startPolling(onEvent: (event: DockerEvent) => void): void {
		const { signal, logger } = this.#options;
		if (this.#polling !== undefined || signal.aborted) return;

		this.#polling = new AbortController();
		this.#poll(onEvent, AbortSignal.any([signal, this.#polling.signal])).catch((error: unknown) => {
			logger.error(`failed to monitor containers while Docker is unreachable: ${errorMessage(error)}`);
			for (const id of [...this.#footprints.keys()]) this.#reportLost(id, onEvent);
		});
	}

	#stopPolling(): void {
		this.#polling?.abort();
		this.#polling = undefined;
	}

	async #poll(onEvent: (event: DockerEvent) => void, signal: AbortSignal): Promise<void> {
		const { network, clock } = this.#options;
		const outage = new Outage(this.#footprints, network);

		for (let count = 0; !signal.aborted; count++) {
			// Look for the containers' interfaces before each probe, and again in the next poll to see its effect.
			const isProbing = probingPolls.has(count);
			const unlocated = isProbing || probingPolls.has(count - 1) ? outage.locate() : [];
			for (const id of outage.takeLost()) this.#reportLost(id, onEvent);

			if (isProbing && unlocated.length > 0) await network.probe(unlocated);
			await pause(pollMs, clock, signal);
		}
	}

	#reportLost(containerId: string, onEvent: (event: DockerEvent) => void): void {
		const { logger, clock } = this.#options;
		const containerName = this.#footprints.get(containerId)?.name ?? containerId;
		this.#footprints.delete(containerId);

		logger.warn(`container ${containerName} may have stopped while Docker is unreachable; removing its services`);
		const details = { timeMs: clock.nowMs(), exitCode: undefined, signal: undefined };
		onEvent({ kind: "destroy", containerId, containerName, ...details });
	}
}
