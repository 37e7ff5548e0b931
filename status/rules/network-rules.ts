import { shellWord } from "../../lib/text/shell.ts";
import { unconnectedKeys } from "../../protocol/catalog/container-instances.ts";
import type { Facts } from "../facts.ts";
import { about, type Finding, failure } from "../finding.ts";

/** Rules about Docker's networks. */
export const networkRules: readonly ((facts: Pick<Facts, "services">) => readonly Finding[])[] = [
	findUnconnectedNetworks,
];

/**
 * Reports the Docker networks that a balancer is not connected to, which the registrator records in each affected
 * service's metadata. There is one problem per network and balancer, because a single command fixes all of its
 * services.
 */
function findUnconnectedNetworks({ services }: Pick<Facts, "services">): readonly Finding[] {
	const byCommand = new Map<string, { readonly network: string; readonly names: Set<string> }>();
	for (const { Service, Meta } of services) {
		const network = Meta?.[unconnectedKeys.network];
		const balancer = Meta?.[unconnectedKeys.balancer];
		if (network === undefined || balancer === undefined) continue;

		const command = `docker network connect ${shellWord(network)} ${shellWord(balancer)}`;
		const found = byCommand.get(command) ?? { network, names: new Set() };
		found.names.add(Service);
		byCommand.set(command, found);
	}

	return [...byCommand].map(([command, { network, names }]) =>
		failure(
			"network-not-connected",
			`the load balancer cannot reach ${[...names].sort().join(", ")}, because the balancer is not connected to the Docker network ${network}`,
			command,
			about("service", [...names].sort()[0] ?? ""),
		),
	);
}
