import { DiscoError } from "../../../lib/errors.ts";
import { anything, decodeBody, objectOf, text } from "../../../lib/json/index.ts";
import type { CoordinateRecord, Result } from "../../endpoints/index.ts";
import type { MethodName } from "../../security/authorization/index.ts";
import { coordinateInput, coordinateJson } from "../../structs/index.ts";
import { jsonBody } from "../handler/body.ts";
import { readOptions, writeOptions } from "../handler/read-options.ts";
import { empty, json, jsonList, type Reply } from "../handler/reply.ts";
import { indexHeaders } from "../handler/response-headers.ts";
import type { ApiRequest, Context, Operation, Route } from "../handler/route.ts";
import { recordEncoder } from "../handler/shapes.ts";
import { requireFamily } from "./families.ts";

const updateObject = objectOf({
	Datacenter: text,
	Node: text,
	Segment: text,
	Coord: coordinateInput,
	Partition: anything,
});

/**
 * `/v1/coordinate/...` reads and writes network coordinates. The distance between the coordinates of two nodes
 * estimates their round-trip time (the Vivaldi algorithm).
 */
export const coordinateRoutes: readonly Route[] = [
	{
		path: "/v1/coordinate/datacenters",
		about: { GET: { summary: "List the network coordinates of servers by datacenter" } },
		methods: { GET: guardedOperation("coordinate.datacenters", listDatacenters) },
	},
	{
		path: "/v1/coordinate/nodes",
		about: { GET: { summary: "List the network coordinates of nodes", query: ["blocking", "segment"] } },
		methods: { GET: guardedOperation("coordinate.nodes", listNodes) },
	},
	{
		path: "/v1/coordinate/node/",
		about: { GET: { summary: "Read the network coordinates of a node", item: "node", query: ["blocking", "segment"] } },
		methods: { GET: guardedOperation("coordinate.node", readNode) },
	},
	{
		path: "/v1/coordinate/update",
		about: { PUT: { summary: "Set a node's network coordinates", query: ["dc"] } },
		methods: { PUT: { ...guardedOperation("coordinate.update", update), body: updateObject } },
	},
];

function guardedOperation(method: MethodName, handle: Operation["handle"]): Operation {
	return { permission: "guarded", calls: [method], handle };
}

/**
 * Returns the coordinates of the servers in all datacenters, as measured in the WAN pool. Datacenters without
 * coordinates are omitted, as in Consul.
 */
async function listDatacenters(_request: ApiRequest, { endpoints }: Context): Promise<Reply> {
	const all = await requireFamily(endpoints, "coordinate").datacenters();
	return json(
		all.flatMap(({ datacenter, area, servers }) =>
			servers.length === 0
				? []
				: [{ Datacenter: datacenter, AreaID: area, Coordinates: servers.map(coordinateJson.shape) }],
		),
	);
}

async function listNodes(request: ApiRequest, { endpoints }: Context): Promise<Reply> {
	const result = await requireFamily(endpoints, "coordinate").nodes(readOptions(request));
	return listReply(request, result);
}

async function readNode(request: ApiRequest, { endpoints }: Context): Promise<Reply> {
	const options = readOptions(request);
	const result = await requireFamily(endpoints, "coordinate").node(request.item, options);
	const reply = listReply(request, result);
	if (result.value.length > 0) return reply;

	// Like Consul, omit the index header from a 404. A stream is the exception, because it needs the index to wait for
	// changes.
	return empty(404, request.query.has("stream") ? reply.headers : {});
}

const encodeCoordinate = recordEncoder(coordinateJson);

function listReply(request: ApiRequest, result: Result<readonly CoordinateRecord[]>): Reply {
	const segment = request.query.first("segment");
	const visible = segment === undefined ? result.value : result.value.filter((each) => each.segment === segment);
	return jsonList(visible, encodeCoordinate, {
		headers: indexHeaders(result),
		getKey: ({ node, segment }) => `${node}\t${segment}`,
	});
}

async function update(request: ApiRequest, { endpoints }: Context): Promise<Reply> {
	const fields = decodeBody(jsonBody(request), updateObject);
	const { Node: name = "", Coord: coordinate } = fields;
	if (coordinate === undefined) throw new DiscoError("COORDINATE_INVALID", "incompatible coordinate");

	await requireFamily(endpoints, "coordinate").update(
		{ node: name, segment: fields.Segment ?? "", coordinate },
		{ ...writeOptions(request), ...(fields.Datacenter ? { datacenter: fields.Datacenter } : {}) },
	);
	return empty();
}
