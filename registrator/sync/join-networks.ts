import { InOrder } from "../../lib/async/in-order.ts";
import { DiscoError, errorMessage } from "../../lib/errors.ts";
import type { Logger } from "../../lib/log/index.ts";
import { isAddressKey } from "../../protocol/routes/meta-keys.ts";
import { type Container, networkAliases, parseContainer } from "../docker/container.ts";
import type { Docker } from "../docker/docker.ts";
import type { ServiceSource } from "../mapping/service-source.ts";

/**
 * The network that the balancer's container starts on. Docker takes the default route from the network whose name sorts
 * first, and changing that route resets open connections. This name sorts before the usual ones, so that joining
 * another network does not change the route.
 */
const homeNetwork = "0-disco";
/**
 * The network alias that we set on each connection that we make, so that a later run can remove our connections without
 * touching the user's.
 */
const joinedAlias = "disco-joined";

/**
 * Implements `-join-networks`: keeps the load balancer's container, in which the registrator runs, connected to the
 * networks of all routed containers.
 */
export class JoinedNetworks {
	readonly #docker: Docker;
	readonly #logger: Logger;
	readonly #balancerId: string;
	readonly #changes = new InOrder();
	/** The networks that the balancer must join to reach each routed container, by container ID. */
	readonly #networksByContainer = new Map<string, readonly string[]>();
	#isClosed = false;

	private constructor(docker: Docker, logger: Logger, balancerId: string) {
		this.#docker = docker;
		this.#logger = logger;
		this.#balancerId = balancerId;
	}

	/** Finds the load balancer that has one of `ownAddresses`. Errors: `OPTION_INVALID`, or any error from Docker. */
	static async open(docker: Docker, ownAddresses: readonly string[], logger: Logger): Promise<JoinedNetworks> {
		for (const { id, balancerNetworks } of await docker.list({ ended: false })) {
			if (balancerNetworks?.includes(homeNetwork) !== true) continue;
			const { addresses } = parseContainer(await docker.inspect(id));
			if (!ownAddresses.includes(addresses[homeNetwork] ?? "")) continue;

			const networks = new JoinedNetworks(docker, logger, id);
			// Clean up any connections that a killed run left behind.
			await networks.#update();
			return networks;
		}

		throw new DiscoError(
			"OPTION_INVALID",
			`-join-networks: the registrator must run in a container with the label disco.balancer=true, attached to the network ${homeNetwork}. Run "docker network create ${homeNetwork}", then start the container with --network ${homeNetwork}`,
		);
	}

	/** Wraps the Docker client so that the balancer leaves a network when the last routed container on it exits. */
	get docker(): Docker {
		const docker = this.#docker;
		const forget = (ids: readonly string[]) => {
			const removed = ids.filter((id) => this.#networksByContainer.delete(id));
			if (removed.length > 0) void this.#update();
		};

		return {
			...docker,
			list: async (options) => {
				// A listing catches exits whose events were missed. Containers that are added during the listing may be missing
				// from it, so only those known before it are checked.
				const before = [...this.#networksByContainer.keys()];
				const listing = await docker.list(options);
				forget(before.filter((id) => !listing.some((each) => each.id === id && each.running)));
				return listing;
			},
			follow: (options) =>
				docker.follow({
					...options,
					onEvent: (event) => {
						if (event.kind === "die") forget([event.containerId]);
						options.onEvent(event);
					},
				}),
		};
	}

	/**
	 * Wraps the function that maps containers to services, so that the balancer joins a container's network before its
	 * routes are registered.
	 */
	withNetworkJoins(mapServices: ServiceSource): ServiceSource {
		return async (container, peer, balancers, neighbourhood) => {
			// Map without balancers first, because a routed container does not have to be on a network that they have already
			// joined.
			const mapped = await mapServices(container, peer, [], neighbourhood);
			const routed = mapped.services.filter(({ meta }) => Object.keys(meta).some(isAddressKey));
			if (routed.length === 0 || !container.running) return mapServices(container, peer, balancers, neighbourhood);

			const networks = Object.entries((peer ?? container).addresses).flatMap(([network, address]) =>
				routed.some((service) => service.address === address) ? [network] : [],
			);
			this.#networksByContainer.set(container.id, networks);
			const failures = await this.#update();

			// Marking the result as incomplete makes the next listing inspect the container again, which retries the join.
			const warnings = networks.flatMap((network) => failures.get(network) ?? []);
			return warnings.length === 0
				? mapped
				: { ...mapped, warnings: [...mapped.warnings, ...warnings], incomplete: true };
		};
	}

	/** Leaves all joined networks, because the balancer could not restart if one of them were removed in the meantime. */
	async close(): Promise<void> {
		this.#isClosed = true;
		await this.#update();
	}

	/**
	 * Joins the required networks and leaves the others that we joined. Returns an error message for each network that
	 * could not be joined.
	 */
	#update(): Promise<ReadonlyMap<string, string>> {
		return this.#changes.run(async () => {
			const required = new Set(this.#isClosed ? [] : [...this.#networksByContainer.values()].flat());
			const failures = new Map<string, string>();
			const recordFailure = (network: string, error: unknown) =>
				failures.set(network, `failed to join the network ${network}: ${errorMessage(error)}`);

			try {
				const balancer = parseContainer(await this.#docker.inspect(this.#balancerId));
				for (const network of required) {
					if (!(network in balancer.addresses))
						await this.#join(network).catch((error) => recordFailure(network, error));
				}
				await this.#leaveOthers(balancer, required);
			} catch (error) {
				this.#logger.warn(`failed to update the networks of the load balancer: ${errorMessage(error)}`);
				for (const network of required) recordFailure(network, error);
			}
			return failures;
		});
	}

	async #join(network: string): Promise<void> {
		if (network < homeNetwork)
			throw new Error(
				`its name sorts before ${homeNetwork}, so it would take over the default route; rename the network`,
			);
		// The default bridge does not support aliases. It is never removed, so the balancer can stay connected to it.
		await this.#docker.connect?.(network, this.#balancerId, network === "bridge" ? [] : [joinedAlias]);
		this.#logger.info("joined a network", { network });
	}

	async #leaveOthers(balancer: Container, required: ReadonlySet<string>): Promise<void> {
		for (const network of Object.keys(balancer.addresses)) {
			if (required.has(network) || !networkAliases(balancer, network).includes(joinedAlias)) continue;
			await this.#docker.disconnect?.(network, this.#balancerId);
			this.#logger.info("left a network", { network });
		}
	}
}
