import { containerKey } from "../../protocol/catalog/container-instances.ts";
import { pairsMax } from "../mapping/meta.ts";
import { parseOwnContainerName } from "../mapping/names.ts";
import type { ServiceSource } from "../mapping/service-source.ts";
import type { RegistryEntry } from "../reconcile/types.ts";

/**
 * Wraps the function that maps containers to services, so that each service's Meta names its container. A container's
 * address may change while an agent or balancer is down, so after they start, they wait for this registrator to confirm
 * the marked services. Only a long-running registrator may set the mark, because nothing else would confirm them.
 */
export function withContainerMark(mapServices: ServiceSource, owner: string): ServiceSource {
	return async (container, ...others) => {
		const mapped = await mapServices(container, ...others);
		const warnings = [...mapped.warnings];
		const services = mapped.services.map((service) => {
			const meta = { ...service.meta, [containerKey]: `${owner}:${container.name}` };
			if (Object.keys(meta).length <= pairsMax) return { ...service, meta };
			warnings.push(
				`cannot add the Meta key ${containerKey} to service ${service.id}, so a restarted agent may use an outdated address for the service; remove one of the service's ${pairsMax} Meta keys`,
			);
			return service;
		});

		return { ...mapped, services, warnings };
	};
}

/**
 * Returns the container name of an entry that belongs to `owner`, or undefined for any other entry. The name comes from
 * the entry's mark (`OWNER:CONTAINER`), which works even if the ID was set with `SERVICE_ID`. Without a mark, or with
 * `compat`, it is parsed from the ID.
 */
export function findOwnedContainerName(
	owner: string,
	{ id, mark = "" }: RegistryEntry,
	compat: boolean,
): string | undefined {
	const colonIndex = mark.lastIndexOf(":");
	const hasOwnMark = !compat && colonIndex > 0 && mark.slice(0, colonIndex) === owner;
	return hasOwnMark ? mark.slice(colonIndex + 1) : parseOwnContainerName(owner, id, compat);
}
