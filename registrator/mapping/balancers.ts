import { unconnectedKeys } from "../../protocol/catalog/container-instances.ts";
import type { Container } from "../docker/container.ts";
import type { DockerListing } from "../docker/docker.ts";
import { pairsMax } from "./meta.ts";
import type { MappingResult } from "./services-from-container.ts";

/** A running load balancer container, which is recognized by the label `disco.balancer`. */
export interface Balancer {
	readonly name: string;
	readonly networks: readonly string[];
}

/** Returns the running load balancers of a listing, sorted by name. */
export function listRunningBalancers(listing: readonly DockerListing[]): readonly Balancer[] {
	return listing
		.flatMap(({ name, running, balancerNetworks: networks }) =>
			running && networks !== undefined ? [{ name, networks }] : [],
		)
		.sort((a, b) => (a.name < b.name ? -1 : 1));
}

/**
 * Adds a warning and Meta keys to each service whose network has no load balancer connected to it. Docker drops packets
 * between its networks, so the load balancer would return 503 even though the service is healthy. `owner` is the
 * services' container or, if it shares another container's network, that other container.
 */
export function flagUnconnectedServices(
	mapped: MappingResult,
	owner: Pick<Container, "addresses" | "addresses6">,
	balancers: readonly Balancer[],
): MappingResult {
	const [balancer] = balancers;
	const connected = new Set(balancers.flatMap(({ networks }) => networks));
	// A balancer in the host's network can reach every bridge network.
	if (balancer === undefined || connected.has("host")) return mapped;

	const addresses = [...Object.entries(owner.addresses), ...Object.entries(owner.addresses6)];
	const warnings = [...mapped.warnings];
	const services = mapped.services.map((service) => {
		const network = addresses.find(([, address]) => address === service.address)?.[0];
		if (network === undefined || connected.has(network)) return service;

		warnings.push(
			`the load balancer cannot reach service ${service.id}, because the balancer is not connected to the network ${network}; run: docker network connect ${network} ${balancer.name}`,
		);

		const meta = { ...service.meta, [unconnectedKeys.network]: network, [unconnectedKeys.balancer]: balancer.name };
		// If Meta is full, leave the keys out, because the registry would reject the service. The warning still appears.
		return Object.keys(meta).length > pairsMax ? service : { ...service, meta };
	});

	return { ...mapped, services, warnings };
}
