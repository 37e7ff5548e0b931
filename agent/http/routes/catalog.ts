import { inSlices } from "../../../lib/async/in-slices.ts";
import { filterInSteps } from "../../../lib/async/steps.ts";
import { DiscoError, errorCode, errorMessage } from "../../../lib/errors.ts";
import { encodeJson } from "../../../lib/json/index.ts";
import { nodeClock } from "../../../lib/node/index.ts";
import type { NodeRecord, Result, ServiceRecord, TaggedService } from "../../endpoints/index.ts";
import {
	deregistrationObject,
	parseDeregistration,
	parseRegistration,
	registrationObject,
} from "../../registration/index.ts";
import type { MethodName } from "../../security/authorization/index.ts";
import { catalogServiceJson, listedServiceShape, nodeJson, serviceJson } from "../../structs/index.ts";
import type { Predicate } from "../filter/index.ts";
import { jsonBody } from "../handler/body.ts";
import { badRequest } from "../handler/failures.ts";
import { applyFilter, filterOf } from "../handler/filtering.ts";
import { nearestFirst } from "../handler/near.ts";
import { nodeMetaOf } from "../handler/parameters.ts";
import { consistencyOf, type ReadRequest, readOptions } from "../handler/read-options.ts";
import { json, jsonList, jsonMembers, type Reply } from "../handler/reply.ts";
import { cacheHeaders, catalogHeaders } from "../handler/response-headers.ts";
import type { ApiRequest, Context, Operation, Route } from "../handler/route.ts";
import { elementOfRecord, instanceKey } from "../handler/shapes.ts";

/** `/v1/catalog/...` */
export const catalogRoutes: readonly Route[] = [
	{
		path: "/v1/catalog/register",
		isQuick: true,
		about: { PUT: { summary: "Register a node, with a service and checks" } },
		methods: { PUT: { permission: "guarded", asks: ["catalog.register"], handle: register, body: registrationObject } },
	},
	{
		path: "/v1/catalog/deregister",
		isQuick: true,
		about: { PUT: { summary: "Remove a node, a service or a check" } },
		methods: {
			PUT: { permission: "guarded", asks: ["catalog.deregister"], handle: deregister, body: deregistrationObject },
		},
	},
	{
		path: "/v1/catalog/datacenters",
		about: { GET: { summary: "List the datacenters, nearest first" } },
		methods: {
			GET: {
				permission: "guarded",
				asks: ["catalog.datacenters"],
				handle: async (request, context) => {
					const { cached } = consistencyOf(request);
					return json(await context.endpoints.catalog.datacenters(), cached ? cacheHeaders(request, context) : {});
				},
			},
		},
	},
	{
		path: "/v1/catalog/nodes",
		about: { GET: { summary: "List nodes", query: ["catalog"] } },
		isQuick: true,
		methods: { GET: reads(["catalog.nodes", "coordinate.sortNear"], nodes) },
	},
	{
		path: "/v1/catalog/services",
		about: { GET: { summary: "List service names with their tags", query: ["catalog"] } },
		isQuick: true,
		methods: { GET: reads(["catalog.services", "catalog.service"], services) },
	},
	{
		path: "/v1/catalog/service/",
		about: { GET: { summary: "List the instances of a service", item: "service", query: ["catalog", "tag"] } },
		isQuick: true,
		methods: { GET: reads(["catalog.service", "coordinate.sortNear"], service) },
	},
	{
		path: "/v1/catalog/node/",
		about: { GET: { summary: "Read a node with its services by ID", item: "node", query: ["blocking", "filter"] } },
		isQuick: true,
		methods: { GET: reads(["catalog.node"], node) },
	},
	{
		path: "/v1/catalog/node-services/",
		about: { GET: { summary: "Read a node with a list of its services", item: "node", query: ["blocking", "filter"] } },
		isQuick: true,
		methods: { GET: reads(["catalog.node"], nodeServices) },
	},
];

function reads(asks: readonly MethodName[], handle: Operation["handle"]): Operation {
	return { permission: "guarded", asks, handle };
}

async function register(request: ApiRequest, context: Context): Promise<Reply> {
	const { registration, datacenter } = parseRegistration(jsonBody(request), context.config.datacenter);
	try {
		await context.endpoints.catalog.register(registration, { datacenter, token: request.token });
	} catch (error) {
		// For an unknown service, the agent's own endpoints return 404, but the catalog returns 500.
		if (errorCode(error) !== "SERVICE_UNKNOWN") throw error;
		throw new DiscoError("CATALOG_INVALID", errorMessage(error), { cause: error });
	}

	return json(true);
}

async function deregister(request: ApiRequest, context: Context): Promise<Reply> {
	const { deregistration, datacenter } = parseDeregistration(jsonBody(request));
	await context.endpoints.catalog.deregister(deregistration, { datacenter, token: request.token });
	return json(true);
}

const encodeNode = elementOfRecord(nodeJson);
const encodeCatalogService = elementOfRecord(catalogServiceJson);

async function nodes(request: ApiRequest, context: Context): Promise<Reply> {
	const read = readOptions(request);
	const filter = filterOf(request, "node");

	const response = await context.endpoints.catalog.nodes({ ...read, ...nodeMetaOf(request) });
	const headers = catalogHeaders(response, read, request, context, { hasCache: false });

	const near = await nearestFirst(request, context, response.value, ({ node }) => node);
	const shown = await applyFilter(filter, near, nodeJson.view);
	return jsonList(shown, encodeNode, { headers, keyOf: ({ node }) => node, ...sharedIf(shown, response, "nodes") });
}

async function services(request: ApiRequest, context: Context): Promise<Reply> {
	const read = readOptions(request);
	const filter = filterOf(request, "catalog-service");

	const response = await context.endpoints.catalog.services({ ...read, ...nodeMetaOf(request) });
	const headers = catalogHeaders(response, read, request, context, { hasCache: true });

	const shown =
		filter === undefined ? response.value : await filteredServices(response.value, filter, { request, read, context });
	return jsonMembers(shown, encodeServiceTags, { headers, ...sharedIf(shown, response, "services") });
}

/**
 * Returns the services with at least one instance that passes the filter, along with the tags of those instances. As
 * observed in Consul, the only node field that the filter sees is the name.
 */
async function filteredServices(
	services: readonly TaggedService[],
	filter: Predicate,
	{ request, read, context }: { request: ApiRequest; read: ReadRequest; context: Context },
): Promise<readonly TaggedService[]> {
	// Newer clients filter on the node's metadata, so only `-compat` hides it.
	const shape = context.config.compat ? listedServiceShape : catalogServiceJson.view;

	const shown: TaggedService[] = [];
	for (const [name] of services) {
		const question = { ...read, minIndex: 0, ...nodeMetaOf(request) };
		const { value } = await context.endpoints.catalog.service(name, question);

		const named = value.filter((instance) => instance.service.service === name);
		const kept = await inSlices(
			filterInSteps(named, (instance) => filter(shape(instance))),
			nodeClock,
		);
		if (kept.length > 0) shown.push([name, [...new Set(kept.flatMap(({ service }) => service.tags ?? []))]]);
	}

	return shown;
}

function encodeServiceTags([name, tags]: TaggedService, pretty: boolean): string {
	return `${encodeJson(name)}${pretty ? ": " : ":"}${encodeJson(tags, pretty, 1)}`;
}

async function service(request: ApiRequest, context: Context): Promise<Reply> {
	const read = readOptions(request);
	if (request.item === "") throw badRequest("Missing service name");
	const filter = filterOf(request, "catalog-service");
	const tags = request.query.all("tag");

	const response = await context.endpoints.catalog.service(request.item, {
		...read,
		...nodeMetaOf(request),
		...(tags.length === 0 ? {} : { tags }),
	});
	const headers = catalogHeaders(response, read, request, context, { hasCache: true });

	const near = await nearestFirst(request, context, response.value, ({ node }) => node.node);
	const shown = await applyFilter(filter, near, catalogServiceJson.view);
	return jsonList(shown, encodeCatalogService, {
		headers,
		keyOf: instanceKey,
		...sharedIf(shown, response, "catalog-service"),
	});
}

type NodeResponse = Result<{ readonly node: NodeRecord; readonly services: readonly ServiceRecord[] } | undefined>;

async function node(request: ApiRequest, context: Context): Promise<Reply> {
	const { result, read, visible: shown } = await readNode(request, context);
	const headers = catalogHeaders(result, read, request, context, { hasCache: false });
	if (shown === undefined) return json(null, headers);

	const byId = new Map(shown.services.map((each) => [each.id, serviceJson.shape(each)]));
	return json({ Node: nodeJson.shape(shown.node), Services: byId }, headers);
}

async function nodeServices(request: ApiRequest, context: Context): Promise<Reply> {
	const { result, read, visible: shown } = await readNode(request, context);
	const headers = catalogHeaders(result, read, request, context, { hasCache: false });
	if (shown === undefined) return json({ Node: null, Services: null }, headers);

	// `Services` is null if the node has none, but an empty list if a filter or ACLs removed all of them.
	const isFiltered = (request.query.first("filter") ?? "") !== "" || result.filteredByAcls === true;
	const isNull = shown.services.length === 0 && !isFiltered;
	return json(
		{ Node: nodeJson.shape(shown.node), Services: isNull ? null : shown.services.map(serviceJson.shape) },
		headers,
	);
}

async function readNode(
	request: ApiRequest,
	context: Context,
): Promise<{ readonly result: NodeResponse; readonly read: ReadRequest; readonly visible: NodeResponse["value"] }> {
	const read = readOptions(request);
	if (request.item === "") throw badRequest("Missing node name");
	const filter = filterOf(request, "service");

	const result: NodeResponse = await context.endpoints.catalog.node(request.item, read);
	const found = result.value;
	if (found === undefined) return { result, read, visible: undefined };
	return {
		result,
		read,
		visible: { node: found.node, services: await applyFilter(filter, found.services, serviceJson.view) },
	};
}

/** Marks an unfiltered response as shared, so that it is encoded only once for all its readers. */
export function sharedIf(
	shown: unknown,
	response: Result<object>,
	view: string,
): { readonly shared?: { readonly source: object; readonly view: string } } {
	return shown === response.value ? { shared: { source: response.value, view } } : {};
}
