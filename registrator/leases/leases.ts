import type { ToolProblem } from "../../client/index.ts";
import { Backoff } from "../../lib/async/backoff.ts";
import type { Clock } from "../../lib/env/index.ts";
import { DiscoError, errorCode, errorMessage } from "../../lib/errors.ts";
import type { Logger } from "../../lib/log/index.ts";
import { leaseTagPrefix } from "../../protocol/catalog/leases.ts";
import { type Container, gatewayIn, macAddress, parseContainer } from "../docker/container.ts";
import type { Docker, DockerEvent } from "../docker/docker.ts";
import type { WantedService } from "../mapping/registration.ts";
import type { ServiceSource } from "../mapping/service-source.ts";
import type { LeaseKeeper } from "./keeper.ts";
import type { LeaseKernel } from "./kernel.ts";
import { describeLeaseProblem } from "./problem.ts";
import type { Endpoint } from "./table.ts";

/** A container gets about half a second to reply to a probe. After that, each listing tries again. */
const probeDelay = { firstMs: 1, maxMs: 100 };
const probesMax = 11;

interface Dependencies {
	readonly kernel: LeaseKernel;
	/** The ID of this process's network. Without it, leases are not published in the catalog. */
	readonly networkId: string | undefined;
	/** Whether to install the table even before a container needs a lease. */
	readonly startsEarly: boolean;
	readonly clock: Clock;
	readonly logger: Logger;
}

/** Adds leases to the services of containers on this machine's bridges. If they do not work, it adds nothing. */
export class Leases {
	readonly #docker: Docker;
	readonly #keeper: LeaseKeeper;
	readonly #dependencies: Dependencies;
	/** The running containers that should have a lease, by ID. `failure` says why only this one has none. */
	readonly #containers = new Map<string, { readonly name: string; readonly failure?: unknown }>();
	#onEvent: ((event: DockerEvent) => void) | undefined;
	#hasWarned = false;

	constructor(docker: Docker, keeper: LeaseKeeper, dependencies: Dependencies) {
		this.#docker = docker;
		this.#keeper = keeper;
		this.#dependencies = dependencies;
		keeper.onChange = () => this.#inspectAllAgain();
	}

	/** Returns a wrapper around the Docker client that emits `lease` events when leases begin or cease to work. */
	get docker(): Docker {
		const docker = this.#docker;
		const { kernel, startsEarly } = this.#dependencies;

		return {
			...docker,
			list: async (options) => {
				void this.#keeper.maintain();
				const known = [...this.#containers.keys()];
				const listing = await docker.list(options);

				const running = new Set(listing.flatMap((each) => (each.running ? each.id : [])));
				for (const id of known) if (!running.has(id)) this.#containers.delete(id);
				return listing;
			},
			follow: (options) => {
				if (startsEarly && kernel.hasDockerBridge()) void this.#keeper.start();
				this.#onEvent = options.onEvent;
				return docker.follow(options);
			},
		};
	}

	/** Returns why containers are reached at their real addresses, if any is. */
	problem(): ToolProblem | undefined {
		if (this.#containers.size === 0) return undefined;
		if (this.#keeper.problem !== undefined) return describeLeaseProblem(this.#keeper.problem);

		const lacking = [...this.#containers.values()].find(({ failure }) => failure !== undefined);
		return lacking && describeLeaseProblem(lacking.failure, lacking.name);
	}

	wrapServiceSource(servicesOf: ServiceSource): ServiceSource {
		return async (container, peer, ...others) => {
			const mapped = await servicesOf(container, peer, ...others);
			if (!container.running) return mapped;

			this.#containers.delete(container.id);
			const leases = new Map<string, string | undefined>();
			try {
				for (const address of new Set(mapped.services.map(realAddress)))
					leases.set(address, await this.#provideLease(container, peer ?? container, address));
			} catch (failure) {
				// Any other error leaves the registration as it is, because the address may belong to another container.
				if (errorCode(failure)?.startsWith("LEASES_") !== true) throw failure;
				this.#containers.set(container.id, { name: container.name, failure });
				return { ...mapped, incomplete: true };
			}

			this.#logChange();
			const services = mapped.services.map((service) => this.#withLease(service, leases.get(realAddress(service))));
			return { ...mapped, services };
		};
	}

	/** `owner` is the container that has the address, which differs if `container` shares its network. */
	async #provideLease(container: Container, owner: Container, address: string): Promise<string | undefined> {
		const network = Object.keys(owner.addresses).find((name) => owner.addresses[name] === address);
		const bridge = network === undefined ? undefined : this.#dependencies.kernel.findBridge(address);
		if (network === undefined || bridge === undefined) return undefined;
		// A macvlan network can have a bridge as its parent, but its containers have no interface on that bridge.
		if (!["", bridge.gateway].includes(gatewayIn(owner, network))) return undefined;

		this.#containers.set(container.id, { name: container.name });
		return this.#keeper.provide(`${owner.id} ${network}`, address, async (): Promise<Endpoint | undefined> => {
			const device = await this.#findDevice(bridge.name, address, macAddress(owner, network));

			// Before Docker 28, the next container with this address has the same MAC address. So the interface is this
			// container's only if that still has the address afterwards.
			const now = parseContainer(await this.#docker.inspect(owner.id));
			if (!now.running || now.startedAtMs !== owner.startedAtMs || now.addresses[network] !== address) return undefined;

			if (device === undefined) throw new DiscoError("LEASES_NO_INTERFACE", `it does not reply on ${bridge.name}`);
			return { device, address, gateway: bridge.gateway };
		});
	}

	async #findDevice(bridge: string, address: string, mac: string) {
		const { kernel, clock } = this.#dependencies;
		const backoff = new Backoff(probeDelay);

		for (let probes = 0; ; probes++) {
			const device = kernel.findDevice(bridge, mac);
			if (device !== undefined || probes === probesMax) return device;

			await kernel.probe(address);
			await backoff.wait(clock);
		}
	}

	#withLease(service: WantedService, lease: string | undefined): WantedService {
		if (lease === undefined) return service;

		// A container whose address is kept out of the catalog must not be reachable through its lease either.
		const { networkId } = this.#dependencies;
		const isPublished = networkId !== undefined && (service.local === undefined || service.ownAddress !== undefined);
		const leaseTag = { name: `${leaseTagPrefix}${networkId}`, address: lease, port: (service.local ?? service).port };
		return { ...service, lease, ...(isPublished && { leaseTag }) };
	}

	#inspectAllAgain(): void {
		const details = { timeMs: this.#dependencies.clock.nowMs(), exitCode: undefined, signal: undefined };
		for (const [containerId, { name }] of [...this.#containers])
			this.#onEvent?.({ kind: "lease", containerId, containerName: name, ...details });
	}

	#logChange(): void {
		const { logger } = this.#dependencies;
		const { problem } = this.#keeper;
		if (this.#containers.size === 0 || this.#hasWarned === (problem !== undefined)) return;

		this.#hasWarned = problem !== undefined;
		if (problem === undefined) logger.info("leases work again");
		else logger.warn(`using the containers' real addresses instead of leases: ${errorMessage(problem)}`);
	}
}

function realAddress(service: WantedService): string {
	return (service.local ?? service).address;
}
