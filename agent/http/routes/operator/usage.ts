import { errorMessage } from "../../../../lib/errors.ts";
import type { CatalogUsage } from "../../../endpoints/index.ts";
import { readOptions } from "../../handler/read-options.ts";
import { json, type Reply } from "../../handler/reply.ts";
import { indexHeaders } from "../../handler/response-headers.ts";
import type { ApiRequest, Context, Route } from "../../handler/route.ts";
import { requireFamily } from "../families.ts";

/** `/v1/operator/usage` counts services, instances and nodes. */
export const operatorUsageRoutes: readonly Route[] = [
	{
		path: "/v1/operator/usage",
		about: { GET: { summary: "Count nodes, services and instances", query: ["modes", "global"] } },
		methods: { GET: { permission: "guarded", calls: ["operator.usage"], handle: readUsage } },
	},
];

/**
 * Returns the usage of one datacenter, or of all datacenters with `?global`. Datacenters that do not respond are logged
 * and omitted.
 */
async function readUsage(request: ApiRequest, { endpoints, config, logger }: Context): Promise<Reply> {
	const operator = requireFamily(endpoints, "operator");
	const read = readOptions(request);
	const requestedDatacenter = read.datacenter || config.datacenter;
	const result = await operator.usage(read);

	const allDatacenters = request.query.has("global") ? await endpoints.catalog.datacenters() : [];
	const otherUsages = await Promise.all(
		allDatacenters
			.filter((datacenter) => datacenter !== requestedDatacenter)
			.map(async (datacenter) => {
				try {
					const { value } = await operator.usage({ ...read, datacenter, minIndex: 0 });
					return [[datacenter, usageJson(value)] as const];
				} catch (error) {
					logger.warn("failed to read the usage of another datacenter", { datacenter, error: errorMessage(error) });
					return [];
				}
			}),
	);

	return json(
		{ Usage: new Map([[requestedDatacenter, usageJson(result.value)], ...otherUsages.flat()]) },
		indexHeaders(result),
	);
}

function usageJson(value: CatalogUsage) {
	return {
		Services: value.services,
		ServiceInstances: value.instances,
		ConnectServiceInstances: new Map(Object.entries(value.meshInstances)),
		BillableServiceInstances: value.ordinaryInstances,
		Nodes: value.nodes,
	};
}
