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
import { elementOfRecord } from "../handler/shapes.ts";
import { family } from "./families.ts";

const updateObject = objectOf({
	Datacenter: text,
	Node: text,
	Segment: text,
	Coord: coordinateInput,
	Partition: anything,
});

/** `/v1/coordinate/...`: network coordinates, whose distances are round-trip times (Vivaldi). */
export const coordinateRoutes: readonly Route[] = [
	{
		path: "/v1/coordinate/datacenters",
		about: { GET: { summary: "List the network coordinates of servers by datacenter" } },
		methods: { GET: asking("coordinate.datacenters", datacenters) },
	},
	{
		path: "/v1/coordinate/nodes",
		about: { GET: { summary: "List the network coordinates of nodes", query: ["blocking", "segment"] } },
		methods: { GET: asking("coordinate.nodes", nodes) },
	},
	{
		path: "/v1/coordinate/node/",
		about: { GET: { summary: "Read the network coordinates of a node", item: "node", query: ["blocking", "segment"] } },
		methods: { GET: asking("coordinate.node", node) },
	},
	{
		path: "/v1/coordinate/update",
		about: { PUT: { summary: "Set a node's network coordinates", query: ["dc"] } },
		methods: { PUT: { ...asking("coordinate.update", update), body: updateObject } },
	},
];

function asking(method: MethodName, handle: Operation["handle"]): Operation {
	return { permission: "guarded", asks: [method], handle };
}

/**
 * Returns the coordinates of the servers in all datacenters, as measured in the WAN pool. Datacenters without
 * coordinates are omitted, as in Consul.
 */
async function datacenters(_request: ApiRequest, { endpoints }: Context): Promise<Reply> {
	const all = await family(endpoints, "coordinate").datacenters();
	return json(
		all.flatMap(({ datacenter, area, servers }) =>
			servers.length === 0
				? []
				: [{ Datacenter: datacenter, AreaID: area, Coordinates: servers.map(coordinateJson.shape) }],
		),
	);
}

async function nodes(request: ApiRequest, { endpoints }: Context): Promise<Reply> {
	const response = await family(endpoints, "coordinate").nodes(readOptions(request));
	return listReply(request, response);
}

async function node(request: ApiRequest, { endpoints }: Context): Promise<Reply> {
	const options = readOptions(request);
	const response = await family(endpoints, "coordinate").node(request.item, options);
	const reply = listReply(request, response);
	if (response.value.length > 0) return reply;

	// Consul's 404 has no index, but a stream needs one to wait for changes.
	return empty(404, request.query.has("stream") ? reply.headers : {});
}

const encodeCoordinate = elementOfRecord(coordinateJson);

function listReply(request: ApiRequest, response: Result<readonly CoordinateRecord[]>): Reply {
	const segment = request.query.first("segment");
	const shown = segment === undefined ? response.value : response.value.filter((each) => each.segment === segment);
	return jsonList(shown, encodeCoordinate, {
		headers: indexHeaders(response),
		keyOf: ({ node, segment }) => `${node}\t${segment}`,
	});
}

async function update(request: ApiRequest, { endpoints }: Context): Promise<Reply> {
	const fields = decodeBody(jsonBody(request), updateObject);
	const { Node: name = "", Coord: coordinate } = fields;
	if (coordinate === undefined) throw new DiscoError("COORDINATE_INVALID", "incompatible coordinate");

	await family(endpoints, "coordinate").update(
		{ node: name, segment: fields.Segment ?? "", coordinate },
		{ ...writeOptions(request), ...(fields.Datacenter ? { datacenter: fields.Datacenter } : {}) },
	);
	return empty();
}
