import type { Infer } from "../../../../lib/msgpack/index.ts";
import type { StringMap } from "../../../state/index.ts";
import type { serviceSpecificRequest } from "../../wire/catalog-structs.ts";

type ServiceRequest = Infer<typeof serviceSpecificRequest>;

/** Returns the RPC request fields that select a service, and filter its instances by tags and node metadata. */
export function serviceFields(
	name: string,
	{ tags = [], nodeMeta }: { readonly tags?: readonly string[]; readonly nodeMeta?: StringMap },
): Partial<ServiceRequest> {
	return {
		ServiceName: name,
		ServiceTags: tags.length === 0 ? null : tags,
		TagFilter: tags.length > 0,
		...metaFilter(nodeMeta === undefined ? {} : { nodeMeta }),
	};
}

/** Returns the RPC request field that filters by node metadata, or no field if there is no such filter. */
export function metaFilter({ nodeMeta }: { readonly nodeMeta?: StringMap }) {
	return nodeMeta === undefined ? {} : { NodeMetaFilters: nodeMeta };
}

/** Returns the tags that an instance must have. Clients before Consul 1.2 send only one tag, in `ServiceTag`. */
export function requestedTags({ TagFilter, ServiceTag, ServiceTags }: ServiceRequest): {
	readonly tags?: readonly string[];
} {
	if (!TagFilter) return {};
	return { tags: ServiceTag === "" ? (ServiceTags ?? []) : [ServiceTag] };
}
