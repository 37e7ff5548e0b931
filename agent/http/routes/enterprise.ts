import { badRequest } from "../handler/failures.ts";
import type { ApiRequest, Route } from "../handler/route.ts";

/**
 * The Consul Enterprise features that disco rejects: namespaces and partitions. Each has a query parameter, an alias
 * for it (since Consul 1.16), a header, and the names that Consul's error message uses.
 */
const features = [
	{
		parameter: "ns",
		alias: "namespace",
		header: "x-consul-namespace",
		headerName: "X-Consul-Namespace",
		name: "Namespaces",
	},
	{
		parameter: "partition",
		alias: "ap",
		header: "x-consul-partition",
		headerName: "X-Consul-Partition",
		name: "Partitions",
	},
] as const;

/** The paths below `/v1/` whose objects belong to a namespace and a partition. All other endpoints ignore both. */
const namespacedPaths = [
	"acl",
	"agent/service",
	"agent/services",
	"agent/check",
	"agent/checks",
	"agent/maintenance",
	"agent/health",
	"catalog",
	"health",
	"kv",
	"session",
	"coordinate/update",
];
/** These paths support partitions but not namespaces, because they deal with nodes. */
const partitionOnlyPaths = [
	"agent/members",
	"agent/force-leave",
	"catalog/nodes",
	"coordinate/nodes",
	"coordinate/node",
];
/** These paths are below one of the `namespacedPaths`, but ignore namespaces and partitions. */
const exemptPaths = ["catalog/datacenters", "acl/token/self", "acl/replication", "acl/bootstrap", "acl/logout"];

/**
 * Fails with 400 if a request specifies a namespace or partition, in the same cases as Consul's community edition.
 * Ignoring them would silently apply the request to the wrong data.
 */
export function rejectNamespaces(request: Pick<ApiRequest, "query" | "headers">, { path }: Route): void {
	const { query, headers } = request;
	if (query.isEmpty && headers["x-consul-namespace"] === undefined && headers["x-consul-partition"] === undefined)
		return;

	for (const { parameter, alias, header, headerName, name } of features) {
		const hasHeader = (request.headers[header] ?? "") !== "";
		const usedParameter = [parameter, alias].find((each) => (request.query.first(each) ?? "") !== "");
		if (!hasHeader && usedParameter === undefined) continue;
		if (!isFeatureApplicable(path, parameter)) continue;

		const problem = hasHeader ? `Invalid header: "${headerName}"` : `Invalid query parameter: "${usedParameter}"`;
		throw badRequest(`${problem} - ${name} are a Consul Enterprise feature`);
	}
}

function isFeatureApplicable(path: string, parameter: "ns" | "partition"): boolean {
	const isUnder = (family: string) => `${path}/`.startsWith(`/v1/${family}/`);
	if (partitionOnlyPaths.some(isUnder)) return parameter === "partition";
	return namespacedPaths.some(isUnder) && !exemptPaths.some(isUnder);
}
