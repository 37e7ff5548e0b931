import { type Caller, projectKey } from "../../lib/catalog/container-instances.ts";
import type { Container } from "../docker/container.ts";
import { pairsMax } from "../mapping/meta.ts";
import type { WantedService } from "../mapping/registration.ts";
import { isAddressKey } from "../mapping/route-keys.ts";
import type { ServiceSource } from "../mapping/service-source.ts";
import type { Overview } from "../reconcile/types.ts";

/** Knows to which Compose project each address and each name inside belongs (docs/reference/names-inside.md). */
export class Callers {
	readonly #isBridged: (address: string) => boolean;
	readonly #byId = new Map<string, Caller>();

	constructor(isBridged: (address: string) => boolean) {
		this.#isBridged = isBridged;
	}

	/** Returns the same source, but remembers every container, and adds the project to the services that have a name inside. */
	recording(servicesOf: ServiceSource): ServiceSource {
		return async (container, ...others) => {
			const mapped = await servicesOf(container, ...others);
			const caller = this.#callerOf(container, mapped.services);
			this.#byId.delete(container.id);
			this.#byId.set(container.id, caller);
			return { ...mapped, services: mapped.services.map((service) => withProject(service, caller.project)) };
		};
	}

	/** Forgets the containers that have ended, and returns the others. */
	among(containers: Overview["containers"]): readonly Caller[] {
		const running = new Set(containers.flatMap(({ id, phase }) => (phase === "kept" ? [] : id)));
		for (const id of this.#byId.keys()) if (!running.has(id)) this.#byId.delete(id);
		const all = [...this.#byId.values()];
		// If the end of a container was missed, its address belongs to the one that was inspected last.
		const owners = new Map(all.flatMap((caller) => caller.addresses.map((address) => [address, caller] as const)));
		return all.map((caller) => ({
			...caller,
			addresses: caller.addresses.filter((each) => owners.get(each) === caller),
		}));
	}

	#callerOf({ name, labels, addresses, addresses6 }: Container, registered: readonly WantedService[]): Caller {
		const { "com.docker.compose.project": project = "", "com.docker.compose.service": service = name } = labels;
		const services = project === "" ? [name, ...registered.map((each) => each.name)] : [service];
		return {
			name,
			project: project.toLowerCase(),
			services: services.map((each) => each.toLowerCase()),
			addresses: Object.entries(addresses).flatMap(([network, address]) =>
				this.#isBridged(address) ? [address, addresses6[network] ?? []].flat() : [],
			),
		};
	}
}

/** Only Compose's label counts, and not a variable of the container. */
function withProject(service: WantedService, project: string): WantedService {
	const pairs = Object.entries(service.meta).filter(([key]) => key !== projectKey);
	const isInside = pairs.some(([key, value]) => isAddressKey(key) && /\.internal\b/i.test(value));
	if (isInside && project !== "" && pairs.length < pairsMax) pairs.push([projectKey, project]);
	return { ...service, meta: Object.fromEntries(pairs) };
}
