import { containerKey } from "../../lib/catalog/container-instances.ts";
import { pairsMax } from "../mapping/meta.ts";
import { containerOfOwnId } from "../mapping/names.ts";
import type { ServiceSource } from "../mapping/service-source.ts";
import type { RegistryEntry } from "../reconcile/types.ts";

/**
 * Marks the services as containers, so that agents and balancers wait for this registrator after their start. Only a registrator that keeps
 * running may do this.
 */
export function withContainerMark(servicesOf: ServiceSource, owner: string): ServiceSource {
	return async (container, ...others) => {
		const mapped = await servicesOf(container, ...others);
		const warnings = [...mapped.warnings];
		const services = mapped.services.map((service) => {
			const meta = { ...service.meta, [containerKey]: `${owner}:${container.name}` };
			if (Object.keys(meta).length <= pairsMax) return { ...service, meta };
			warnings.push(
				`service ${service.id} has no room for the Meta key ${containerKey}, so a restarted agent uses its former address; remove one of its ${pairsMax} keys`,
			);
			return service;
		});
		return { ...mapped, services, warnings };
	};
}

/** Returns the container's name in an entry of this owner; undefined for all other entries. The mark also identifies those with `SERVICE_ID`. */
export function containerOfOwn(owner: string, { id, mark = "" }: RegistryEntry, compat: boolean): string | undefined {
	const at = mark.lastIndexOf(":");
	return !compat && at > 0 && mark.slice(0, at) === owner ? mark.slice(at + 1) : containerOfOwnId(owner, id, compat);
}
