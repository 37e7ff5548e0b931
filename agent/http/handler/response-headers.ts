import type { Result } from "../../endpoints/index.ts";
import type { ReadRequest } from "./read-options.ts";
import type { ApiRequest, Context } from "./route.ts";

type Headers = Readonly<Record<string, string>>;

/** Returns the index and leader headers that accompany every read from the servers. */
export function indexHeaders(result: Result<unknown>): Record<string, string> {
	const headers = {
		"X-Consul-Index": String(Math.max(1, result.index)),
		"X-Consul-Knownleader": String(result.knownLeader),
		"X-Consul-Lastcontact": String(Math.round(result.lastContactMs)),
		"X-Consul-Query-Backend": "blocking-query",
	};
	return result.filteredByAcls === true ? { ...filteredByAclsHeader(result), ...headers } : headers;
}

/** Returns the header that indicates that ACLs removed part of the response. */
export function filteredByAclsHeader({ filteredByAcls }: Pick<Result<unknown>, "filteredByAcls">): Headers {
	return filteredByAcls === true ? { "X-Consul-Results-Filtered-By-Acls": "true" } : {};
}

/**
 * Returns the query metadata that Consul includes in a few response bodies. `Index` is always 1 there, and
 * `LastContact` is in nanoseconds.
 */
export function queryMetaFields(
	result: Pick<Result<unknown>, "knownLeader" | "lastContactMs" | "filteredByAcls">,
	consistency: string,
) {
	return {
		Index: 1,
		LastContact: Math.round(result.lastContactMs * 1e6),
		KnownLeader: result.knownLeader,
		ConsistencyLevel: consistency,
		NotModified: false,
		Backend: 0,
		ResultsFilteredByACLs: result.filteredByAcls === true,
	} as const;
}

/**
 * Returns `indexHeaders` plus the headers of catalog and health responses: the effective consistency and, if the
 * endpoint supports caching, the cache headers.
 */
export function catalogHeaders(
	result: Result<unknown>,
	read: ReadRequest,
	request: ApiRequest,
	context: Context,
	options: { readonly hasCache: boolean },
): Record<string, string> {
	const headers = indexHeaders(result);
	headers["X-Consul-Effective-Consistency"] = read.effective;
	return options.hasCache && read.cached ? Object.assign(headers, cacheHeaders(request, context)) : headers;
}

/**
 * Returns the `X-Cache` and `Age` headers for a `?cached` request, and remembers the request. The headers report a hit
 * if the agent has seen the same request with the same token before.
 */
export function cacheHeaders(request: ApiRequest, context: Context): Headers {
	const key = `${request.token} ${withoutWaitParameters(request.url)}`;
	// The age is always 0, because the response is in fact computed afresh rather than taken from a cache.
	if (context.cachedRequests.get(key) === true) return { "X-Cache": "HIT", Age: "0" };
	context.cachedRequests.set(key, true);
	return { "X-Cache": "MISS" };
}

/** Removes the parameters that only control waiting, so that the rest of the URL identifies the request. */
function withoutWaitParameters(url: string): string {
	return url.replace(/(?<=[?&])(?:index|wait)=[^&]*&?/g, "");
}
