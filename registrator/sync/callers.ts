import { type Caller, projectKey } from "../../protocol/catalog/container-instances.ts";
import { isAddressKey } from "../../protocol/routes/meta-keys.ts";
import type { Container } from "../docker/container.ts";
import { pairsMax } from "../mapping/meta.ts";
import type { WantedService } from "../mapping/registration.ts";
import type { ServiceSource } from "../mapping/service-source.ts";
import type { Overview } from "../reconcile/types.ts";

/**
 * Records the Compose project, service names and addresses of each local container. The balancer uses them to find out
 * which container is calling an internal name such as `api.internal`, because each project has its own internal names
 * (docs/reference/networking.md).
 */
export class Callers {
	readonly #isBridged: (address: string) => boolean;
	readonly #byId = new Map<string, Caller>();

	constructor(isBridged: (address: string) => boolean) {
		this.#isBridged = isBridged;
	}

	/**
	 * Wraps the function that maps containers to services. The wrapper records every container, and adds the Compose
	 * project to the Meta of services that have an internal name.
	 */
	wrapServiceSource(mapServices: ServiceSource): ServiceSource {
		return async (container, ...others) => {
			const mapped = await mapServices(container, ...others);
			const caller = this.#toCaller(container, mapped.services);
			// Delete first, so that the map stays in the order of the latest inspections.
			this.#byId.delete(container.id);
			this.#byId.set(container.id, caller);
			return { ...mapped, services: mapped.services.map((service) => withProject(service, caller.project)) };
		};
	}

	/**
	 * Forgets the containers that are no longer running, and returns the rest. The phase `kept` means that a container
	 * has failed.
	 */
	retainRunning(containers: Overview["containers"]): readonly Caller[] {
		const running = new Set(containers.flatMap(({ id, phase }) => (phase === "kept" ? [] : id)));
		for (const id of this.#byId.keys()) if (!running.has(id)) this.#byId.delete(id);

		const all = [...this.#byId.values()];
		// If a container's exit was missed, two containers can have the same address. Assign it to the one that was
		// inspected last.
		const owners = new Map(all.flatMap((caller) => caller.addresses.map((address) => [address, caller] as const)));
		return all.map((caller) => ({
			...caller,
			addresses: caller.addresses.filter((each) => owners.get(each) === caller),
		}));
	}

	#toCaller({ name, labels, addresses, addresses6 }: Container, registered: readonly WantedService[]): Caller {
		const { "com.docker.compose.project": project = "", "com.docker.compose.service": service = name } = labels;
		// A container outside of Compose has no service name, so use its own name and the names of its registered services.
		const services = project === "" ? [name, ...registered.map((each) => each.name)] : [service];
		return {
			name,
			project: project.toLowerCase(),
			services: services.map((each) => each.toLowerCase()),
			// Keep only the addresses on this machine's bridge networks, together with their IPv6 counterparts.
			addresses: Object.entries(addresses).flatMap(([network, address]) =>
				this.#isBridged(address) ? [address, addresses6[network] ?? []].flat() : [],
			),
		};
	}
}

/**
 * Adds the project to the Meta of a service that has an internal name. The project comes only from Compose's label, so
 * a value that the container sets itself is dropped.
 */
function withProject(service: WantedService, project: string): WantedService {
	const pairs = Object.entries(service.meta).filter(([key]) => key !== projectKey);
	const hasInternalName = pairs.some(([key, value]) => isAddressKey(key) && /\.internal\b/i.test(value));
	if (hasInternalName && project !== "" && pairs.length < pairsMax) pairs.push([projectKey, project]);
	return { ...service, meta: Object.fromEntries(pairs) };
}
