import { BoundedMap } from "../../lib/collections/bounded-map.ts";
import { type Container, extraHosts, networkAliases } from "../docker/container.ts";
import type { ServiceSource } from "./service-source.ts";

const containersMax = 10_000;
const namesMax = 64;

/** These variables declare a name, or exempt it from a proxy, and do not call it. */
const declaration = /^(?:SERVICE_(?:[\d,-]+_)?(?:TCP_)?ROUTE|VIRTUAL_HOST|NO_PROXY$)/i;

interface Mentions {
	readonly container: string;
	/** The variable that mentions each name that was not reported yet. */
	readonly variables: Map<string, string>;
}

/** Finds containers whose variables mention an internal name that they cannot resolve. The name's route may appear later than the container. */
export class MissingHosts {
	readonly #byId = new BoundedMap<string, Mentions>({ entriesMax: containersMax });

	/** Returns the same source, which also looks at the variables of each container. */
	recording(servicesOf: ServiceSource): ServiceSource {
		return async (container, peer, ...others) => {
			const mapped = await servicesOf(container, peer, ...others);
			if (this.#byId.get(container.id) === undefined)
				this.#byId.set(container.id, { container: container.name, variables: unresolvedNames(container, peer) });
			return mapped;
		};
	}

	/** Returns each warning about the running containers once. It has no other part of the value than a name from `readKnown`. */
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

/** `peer` is the container whose network and /etc/hosts this one shares. */
function unresolvedNames(container: Container, peer: Container | undefined): Map<string, string> {
	const owner = peer ?? container;
	const aliases = Object.keys(owner.addresses).flatMap((network) => networkAliases(owner, network));
	const resolved = new Set([...extraHosts(owner), ...aliases, owner.hostName, "host.docker.internal"]);

	const found = new Map<string, string>();
	for (const entry of container.environment) {
		const [, variable, value = ""] = /^([\w.,-]+)=(.*)/s.exec(entry) ?? [];
		if (variable === undefined || declaration.test(variable)) continue;

		for (const word of value.toLowerCase().split(/[^\w.-]+/)) {
			if (word.endsWith(".internal") && !resolved.has(word) && found.size < namesMax) found.set(word, variable);
		}
	}
	return found;
}
