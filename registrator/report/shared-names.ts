import { groupBy } from "../../lib/collections/group-by.ts";
import { containerKey } from "../../protocol/catalog/container-instances.ts";
import { isAddressKey } from "../../protocol/routes/meta-keys.ts";
import type { MappingResult } from "../mapping/services-from-container.ts";

/** An instance as a query sees it. No query can tell two instances with the same `identity` apart. */
export interface NamedInstance {
	/** The service's name in lower case, because the catalog ignores case. */
	readonly name: string;
	readonly identity: string;
}

/**
 * Returns the instances that another project should not duplicate. Many projects share a name that comes from an image,
 * and an internal name already belongs to its project, so both are left out.
 */
export function listNamedInstances({ services, namedIds = [] }: MappingResult): readonly NamedInstance[] {
	return services.flatMap(({ id, name: writtenName, tags, meta }) => {
		const pairs = Object.entries(meta).filter(([key]) => key !== containerKey);
		const hasInternalName = pairs.some(([key, value]) => isAddressKey(key) && /\.internal\b/i.test(value));
		if (hasInternalName || !namedIds.includes(id)) return [];

		const name = writtenName.toLowerCase();
		return { name, identity: JSON.stringify([name, tags.toSorted(), pairs.sort()]) };
	});
}

/** Returns the identities that occur in more than one project. */
export function findSharedIdentities(
	containers: readonly { readonly project: string; readonly instances: readonly NamedInstance[] }[],
): ReadonlySet<string> {
	const all = containers.flatMap(({ project, instances }) => instances.map(({ identity }) => ({ project, identity })));
	const groups = [...groupBy(all, ({ identity }) => identity)];

	const shared = groups.filter(([, group]) => new Set(group.map(({ project }) => project)).size > 1);
	return new Set(shared.map(([identity]) => identity));
}
