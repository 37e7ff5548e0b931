import { BoundedMap } from "../../lib/collections/bounded-map.ts";
import { type Container, extraHosts, networkAliases } from "../docker/container.ts";
import type { ServiceSource } from "./service-source.ts";

const containersMax = 10_000;
const namesMax = 64;

/**
 * Matches variables that define a name or exempt it from a proxy. The container does not connect to those names, so it
 * need not resolve them.
 */
const declaringVariablePattern = /^(?:SERVICE_(?:[\d,-]+_)?(?:TCP_)?ROUTE|VIRTUAL_HOST|NO_PROXY$)/i;

interface Mentions {
	readonly container: string;
	/** Maps each name that has not been reported yet to the variable that mentions it. */
	readonly variables: Map<string, string>;
}

/**
 * Finds containers whose variables mention an internal name (such as `db.internal`) that they cannot resolve, because
 * it is missing from their `extra_hosts`. The mentions are remembered, because the route that defines a name may appear
 * only after the container has started.
 */
export class MissingHosts {
	readonly #byId = new BoundedMap<string, Mentions>({ entriesMax: containersMax });

	/** Wraps a service source so that it also records the internal names in each container's variables. */
	wrapServiceSource(servicesOf: ServiceSource): ServiceSource {
		return async (container, peer, ...others) => {
			const mapped = await servicesOf(container, peer, ...others);
			if (this.#byId.get(container.id) !== undefined) return mapped;

			// An entry outlives its container, so containers without such names get none.
			const variables = unresolvedNames(container, peer);
			if (variables.size > 0) this.#byId.set(container.id, { container: container.name, variables });
			return mapped;
		};
	}

	/**
	 * Returns the warnings about running containers that have not been returned before. `readKnown` returns the internal
	 * names that have routes. Only those names are reported, so a warning never reveals any other part of a variable's
	 * value, which may be secret.
	 */
	async newWarnings(
		runningIds: readonly string[],
		readKnown: () => Promise<ReadonlySet<string>>,
	): Promise<readonly string[]> {
		const pending = runningIds.flatMap((id) => this.#byId.get(id) ?? []).filter(({ variables }) => variables.size > 0);
		if (pending.length === 0) return [];

		const known = await readKnown();
		const warnings: string[] = [];
		for (const { container, variables } of pending) {
			for (const [name, variable] of variables) {
				if (!known.has(name)) continue;
				variables.delete(name);
				warnings.push(
					`container ${container}: ${variable} mentions ${name}, which is not in its extra_hosts; add extra_hosts: ["${name}:host-gateway"]`,
				);
			}
		}
		return warnings;
	}
}

/**
 * Maps each `.internal` name that the container cannot resolve to a variable that mentions it. `peer` is the container
 * whose network and /etc/hosts this one shares.
 */
function unresolvedNames(container: Container, peer: Container | undefined): Map<string, string> {
	const owner = peer ?? container;
	const aliases = Object.keys(owner.addresses).flatMap((network) => networkAliases(owner, network));
	const resolved = new Set([...extraHosts(owner), ...aliases, owner.hostName, "host.docker.internal"]);

	const found = new Map<string, string>();
	for (const entry of container.environment) {
		const [, variable, value = ""] = /^([\w.,-]+)=(.*)/s.exec(entry) ?? [];
		if (variable === undefined || declaringVariablePattern.test(variable)) continue;

		for (const word of value.toLowerCase().split(/[^\w.-]+/)) {
			if (word.endsWith(".internal") && !resolved.has(word) && found.size < namesMax) found.set(word, variable);
		}
	}
	return found;
}
