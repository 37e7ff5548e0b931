import { allowAll, type Resource } from "../../../security/policy/index.ts";
import type { ApiRequest } from "../../handler/route.ts";

/**
 * Removes the entries (services, checks or members) that the caller may not read. `protectedBy` returns the resource
 * whose ACL rules apply to an entry. If the caller has a token, the returned headers report whether entries were
 * removed.
 *
 * Apply `?filter=` before calling this, so that the headers refer only to hidden entries that match the filter.
 */
export function filterReadable<Entry>(
	request: ApiRequest,
	entries: readonly Entry[],
	protectedBy: (entry: Entry) => { readonly resource: Resource; readonly name: string },
): { readonly entries: readonly Entry[]; readonly headers: Readonly<Record<string, string>> } {
	const { permissions } = request.caller;
	if (permissions === allowAll) return { entries, headers: {} };

	const readable = entries.filter((entry) => {
		const { resource, name } = protectedBy(entry);
		return permissions.allows({ resource, access: "read" }, name);
	});

	const isPartial = readable.length < entries.length && request.token !== "";
	return { entries: readable, headers: isPartial ? { "X-Consul-Results-Filtered-By-Acls": "true" } : {} };
}
