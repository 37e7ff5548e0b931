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
import { applyFilter, compileFilterParam } from "../handler/filtering.ts";
import { sortNearestFirst } from "../handler/near.ts";
import { parseNodeMetaParams } from "../handler/parameters.ts";
import { parseConsistency, type ReadRequest, readOptions } from "../handler/read-options.ts";
import { json, jsonList, jsonMembers, type Reply } from "../handler/reply.ts";
import { cacheHeaders, catalogHeaders } from "../handler/response-headers.ts";
import type { ApiRequest, Context, Operation, Route } from "../handler/route.ts";
import { instanceKey, recordEncoder } from "../handler/shapes.ts";

/** `/v1/catalog/...` reads and writes the nodes and services of the datacenter's catalog. */
export const catalogRoutes: readonly Route[] = [
	{
		path: "/v1/catalog/register",
		about: { PUT: { summary: "Register a node, with a service and checks" } },
		methods: {
			PUT: { permission: "guarded", calls: ["catalog.register"], handle: register, body: registrationObject },
		},
	},
	{
		path: "/v1/catalog/deregister",
		about: { PUT: { summary: "Remove a node, a service or a check" } },
		methods: {
			PUT: { permission: "guarded", calls: ["catalog.deregister"], handle: deregister, body: deregistrationObject },
		},
	},
	{
		path: "/v1/catalog/datacenters",
		about: { GET: { summary: "List the datacenters, nearest first" } },
		methods: {
			GET: {
				permission: "guarded",
				calls: ["catalog.datacenters"],
				handle: async (request, context) => {
					const { cached } = parseConsistency(request);
					return json(await context.endpoints.catalog.datacenters(), cached ? cacheHeaders(request, context) : {});
				},
			},
		},
	},
	{
		path: "/v1/catalog/nodes",
		about: { GET: { summary: "List nodes", query: ["catalog"] } },
		isCacheable: true,
		methods: { GET: guardedRead(["catalog.nodes", "coordinate.sortNear"], listNodes) },
	},
	{
		path: "/v1/catalog/services",
		about: { GET: { summary: "List service names with their tags", query: ["catalog"] } },
		isCacheable: true,
		methods: { GET: guardedRead(["catalog.services", "catalog.service"], listServices) },
	},
	{
		path: "/v1/catalog/service/",
		about: { GET: { summary: "List the instances of a service", item: "service", query: ["catalog", "tag"] } },
		isCacheable: true,
		methods: { GET: guardedRead(["catalog.service", "coordinate.sortNear"], listInstances) },
	},
	{
		path: "/v1/catalog/node/",
		about: {
			GET: {
				summary: "Read a node with its services, keyed by service ID",
				item: "node",
				query: ["blocking", "filter"],
			},
		},
		isCacheable: true,
		methods: { GET: guardedRead(["catalog.node"], readNodeWithServiceMap) },
	},
	{
		path: "/v1/catalog/node-services/",
		about: { GET: { summary: "Read a node with a list of its services", item: "node", query: ["blocking", "filter"] } },
		isCacheable: true,
		methods: { GET: guardedRead(["catalog.node"], readNodeWithServiceList) },
	},
];

function guardedRead(calls: readonly MethodName[], handle: Operation["handle"]): Operation {
	return { permission: "guarded", calls, handle };
}

async function register(request: ApiRequest, context: Context): Promise<Reply> {
	const { registration, datacenter } = parseRegistration(jsonBody(request), context.config.datacenter);
	try {
		await context.endpoints.catalog.register(registration, { datacenter, token: request.token });
	} catch (error) {
		// `SERVICE_UNKNOWN` would result in 404, but Consul's catalog returns 500 for an unknown service, so change the
		// code.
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

const encodeNode = recordEncoder(nodeJson);
const encodeCatalogService = recordEncoder(catalogServiceJson);

async function listNodes(request: ApiRequest, context: Context): Promise<Reply> {
	const read = readOptions(request);
	const filter = compileFilterParam(request, "node");

	const result = await context.endpoints.catalog.nodes({ ...read, ...parseNodeMetaParams(request) });
	const headers = catalogHeaders(result, read, request, context, { hasCache: false });

	const sorted = await sortNearestFirst(request, context, result.value, ({ node }) => node);
	const visible = await applyFilter(filter, sorted, nodeJson.view);
	return jsonList(visible, encodeNode, {
		headers,
		getKey: ({ node }) => node,
		...sharedIfUnfiltered(visible, result, "nodes"),
	});
}

async function listServices(request: ApiRequest, context: Context): Promise<Reply> {
	const read = readOptions(request);
	const filter = compileFilterParam(request, "catalog-service");

	const result = await context.endpoints.catalog.services({ ...read, ...parseNodeMetaParams(request) });
	const headers = catalogHeaders(result, read, request, context, { hasCache: true });

	const visible =
		filter === undefined ? result.value : await filterServices(result.value, filter, { request, read, context });
	return jsonMembers(visible, encodeServiceTags, { headers, ...sharedIfUnfiltered(visible, result, "services") });
}

/** Returns the services with at least one instance that passes the filter, along with the tags of those instances. */
async function filterServices(
	services: readonly TaggedService[],
	filter: Predicate,
	{ request, read, context }: { request: ApiRequest; read: ReadRequest; context: Context },
): Promise<readonly TaggedService[]> {
	// In Consul 1.14, the only node field that this filter sees is the name. Newer clients filter on the node's metadata,
	// so that restriction applies only with `-compat`.
	const shape = context.config.compat ? listedServiceShape : catalogServiceJson.view;

	const visible: TaggedService[] = [];
	for (const [name] of services) {
		const options = { ...read, minIndex: 0, ...parseNodeMetaParams(request) };
		const { value } = await context.endpoints.catalog.service(name, options);

		const named = value.filter((instance) => instance.service.service === name);
		const matching = await inSlices(
			filterInSteps(named, (instance) => filter(shape(instance))),
			nodeClock,
		);
		if (matching.length > 0) visible.push([name, [...new Set(matching.flatMap(({ service }) => service.tags ?? []))]]);
	}

	return visible;
}

function encodeServiceTags([name, tags]: TaggedService, pretty: boolean): string {
	return `${encodeJson(name)}${pretty ? ": " : ":"}${encodeJson(tags, pretty, 1)}`;
}

async function listInstances(request: ApiRequest, context: Context): Promise<Reply> {
	const read = readOptions(request);
	if (request.item === "") throw badRequest("Missing service name");
	const filter = compileFilterParam(request, "catalog-service");
	const tags = request.query.all("tag");

	const result = await context.endpoints.catalog.service(request.item, {
		...read,
		...parseNodeMetaParams(request),
		...(tags.length === 0 ? {} : { tags }),
	});
	const headers = catalogHeaders(result, read, request, context, { hasCache: true });

	const sorted = await sortNearestFirst(request, context, result.value, ({ node }) => node.node);
	const visible = await applyFilter(filter, sorted, catalogServiceJson.view);
	return jsonList(visible, encodeCatalogService, {
		headers,
		getKey: instanceKey,
		...sharedIfUnfiltered(visible, result, "catalog-service"),
	});
}

type NodeResult = Result<{ readonly node: NodeRecord; readonly services: readonly ServiceRecord[] } | undefined>;

async function readNodeWithServiceMap(request: ApiRequest, context: Context): Promise<Reply> {
	const { result, read, visible } = await readNode(request, context);
	const headers = catalogHeaders(result, read, request, context, { hasCache: false });
	if (visible === undefined) return json(null, headers);

	const byId = new Map(visible.services.map((each) => [each.id, serviceJson.shape(each)]));
	return json({ Node: nodeJson.shape(visible.node), Services: byId }, headers);
}

async function readNodeWithServiceList(request: ApiRequest, context: Context): Promise<Reply> {
	const { result, read, visible } = await readNode(request, context);
	const headers = catalogHeaders(result, read, request, context, { hasCache: false });
	if (visible === undefined) return json({ Node: null, Services: null }, headers);

	// `Services` is null if the node has none, but an empty list if a filter or ACLs removed all of them.
	const isFiltered = (request.query.first("filter") ?? "") !== "" || result.filteredByAcls === true;
	const isNull = visible.services.length === 0 && !isFiltered;
	return json(
		{ Node: nodeJson.shape(visible.node), Services: isNull ? null : visible.services.map(serviceJson.shape) },
		headers,
	);
}

/**
 * Reads a node. `visible` is the node with the services that pass `?filter=`, or undefined if the node does not exist.
 */
async function readNode(
	request: ApiRequest,
	context: Context,
): Promise<{ readonly result: NodeResult; readonly read: ReadRequest; readonly visible: NodeResult["value"] }> {
	const read = readOptions(request);
	if (request.item === "") throw badRequest("Missing node name");
	const filter = compileFilterParam(request, "service");

	const result: NodeResult = await context.endpoints.catalog.node(request.item, read);
	const found = result.value;
	if (found === undefined) return { result, read, visible: undefined };
	return {
		result,
		read,
		visible: { node: found.node, services: await applyFilter(filter, found.services, serviceJson.view) },
	};
}

/**
 * Returns the `shared` option for `jsonList` if `visible` is the state's result itself, neither filtered nor sorted.
 * Such a response is the same for all clients, so it is encoded only once.
 */
export function sharedIfUnfiltered(
	visible: unknown,
	result: Result<object>,
	view: string,
): { readonly shared?: { readonly source: object; readonly view: string } } {
	return visible === result.value ? { shared: { source: result.value, view } } : {};
}
