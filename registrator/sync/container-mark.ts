import { containerKey } from "../../lib/catalog/container-instances.ts";
import { pairsMax } from "../mapping/meta.ts";
import { parseOwnContainerName } from "../mapping/names.ts";
import type { ServiceSource } from "../mapping/service-source.ts";
import type { RegistryEntry } from "../reconcile/types.ts";

/**
 * Marks each service as belonging to a container, so that agents and balancers wait for this registrator after they
 * start. Only a long-running registrator may do this.
 */
export function withContainerMark(servicesOf: ServiceSource, owner: string): ServiceSource {
	return async (container, ...others) => {
		const mapped = await servicesOf(container, ...others);
		const warnings = [...mapped.warnings];
		const services = mapped.services.map((service) => {
			const meta = { ...service.meta, [containerKey]: `${owner}:${container.name}` };
			if (Object.keys(meta).length <= pairsMax) return { ...service, meta };
			warnings.push(
				`service ${service.id} has no room for the Meta key ${containerKey}, so a restarted agent will use the service's previous address; remove one of its ${pairsMax} keys`,
			);
			return service;
		});

		return { ...mapped, services, warnings };
	};
}

/**
 * Returns the container name of an entry that belongs to `owner`, or undefined for any other entry. The mark also
 * identifies entries whose ID was set with `SERVICE_ID`.
 */
export function containerOfOwn(owner: string, { id, mark = "" }: RegistryEntry, compat: boolean): string | undefined {
	const at = mark.lastIndexOf(":");
	const hasOwnMark = !compat && at > 0 && mark.slice(0, at) === owner;
	return hasOwnMark ? mark.slice(at + 1) : parseOwnContainerName(owner, id, compat);
}
