import { allowAll, type Resource } from "../../../security/policy/index.ts";
import type { ApiRequest } from "../../handler/route.ts";

/**
 * Leaves out the agent's own entries that the caller may not read; `protectedBy` says whose rule decides. The headers report this to callers
 * with a token. Apply `?filter=` before, so that nobody learns of hidden entries that do not match it.
 */
export function readableBy<Entry>(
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
