import { badRequest } from "../handler/failures.ts";
import type { ApiRequest, Route } from "../handler/route.ts";

/**
 * Namespaces and partitions: the query parameter, its alias since Consul 1.16, the header, and the name used in
 * Consul's error message.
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

/**
 * Everything that these endpoints handle belongs to a namespace and a partition. Endpoints that are not listed ignore
 * both.
 */
const families = [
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
/** These endpoints support only partitions, because they deal with nodes. */
const partitionedOnly = ["agent/members", "agent/force-leave", "catalog/nodes", "coordinate/nodes", "coordinate/node"];
/** Exceptions: they are below one of the paths in `families`, but ignore namespaces and partitions. */
const exempt = ["catalog/datacenters", "acl/token/self", "acl/replication", "acl/bootstrap", "acl/logout"];

/** Fails with 400 in the same cases as Consul, instead of responding as if no namespace had been given. */
export function rejectNamespaces(request: Pick<ApiRequest, "query" | "headers">, { path }: Route): void {
	const { query, headers } = request;
	if (query.isEmpty && headers["x-consul-namespace"] === undefined && headers["x-consul-partition"] === undefined)
		return;

	for (const { parameter, alias, header, headerName, name } of features) {
		const byHeader = (request.headers[header] ?? "") !== "";
		const given = [parameter, alias].find((each) => (request.query.first(each) ?? "") !== "");
		if (!byHeader && given === undefined) continue;
		if (!appliesTo(path, parameter)) continue;

		const what = byHeader ? `Invalid header: "${headerName}"` : `Invalid query parameter: "${given}"`;
		throw badRequest(`${what} - ${name} are a Consul Enterprise feature`);
	}
}

function appliesTo(path: string, parameter: "ns" | "partition"): boolean {
	const within = (family: string) => `${path}/`.startsWith(`/v1/${family}/`);
	if (partitionedOnly.some(within)) return parameter === "partition";
	return families.some(within) && !exempt.some(within);
}
