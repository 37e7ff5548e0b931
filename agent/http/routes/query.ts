import { DiscoError } from "../../../lib/errors.ts";
import { decodeBody } from "../../../lib/json/index.ts";
import type { PreparedQueryRecord, Result } from "../../endpoints/index.ts";
import { nodeJson, queryInput, queryJson } from "../../structs/index.ts";
import { jsonBody } from "../handler/body.ts";
import { isForOtherDatacenter } from "../handler/near.ts";
import { readOptions, writeOptions } from "../handler/read-options.ts";
import { empty, json, jsonList, plainText, type Reply } from "../handler/reply.ts";
import { catalogHeaders, indexHeaders, queryMetaFields } from "../handler/response-headers.ts";
import type { ApiRequest, Context, Route } from "../handler/route.ts";
import { bareCheckJson, bareServiceJson, recordEncoder } from "../handler/shapes.ts";
import { requireFamily } from "./families.ts";

/** `/v1/query` and everything below it: the definitions of prepared queries, and their results. */
export const queryRoutes: readonly Route[] = [
	{
		path: "/v1/query",
		about: {
			GET: { summary: "List prepared queries", query: ["blocking"] },
			POST: { summary: "Create a prepared query", query: ["dc"] },
		},
		methods: {
			GET: { permission: "guarded", calls: ["query.list"], handle: list },
			POST: { permission: "guarded", calls: ["query.create"], handle: create, body: queryInput },
		},
	},
	{
		path: "/v1/query/",
		about: {
			GET: {
				summary:
					"Read a prepared query; append /execute to get its instances, or /explain to get its rendered template",
				item: "query",
				query: ["blocking", "near", "limit", "cached"],
			},
			PUT: { summary: "Replace a prepared query", item: "query", query: ["dc"] },
			DELETE: { summary: "Delete a prepared query", item: "query", query: ["dc"] },
		},
		methods: {
			GET: { permission: "guarded", calls: ["query.get", "query.execute", "query.explain"], handle: read },
			PUT: { permission: "guarded", calls: ["query.update"], handle: update, body: queryInput },
			DELETE: { permission: "guarded", calls: ["query.delete"], handle: remove },
		},
		otherMethod,
	},
];

const actionSuffix = /\/(execute|explain)$/;

/**
 * Handles unsupported methods. For this path, Consul responds to `OPTIONS` with an empty object, and its 405 response
 * does not list `OPTIONS` in `Allow`.
 */
function otherMethod(method: string, item: string): Reply {
	const allowed = actionSuffix.test(item) ? "GET" : "GET,PUT,DELETE";
	return method === "OPTIONS" ? json({}, { Allow: `OPTIONS,${allowed}` }) : notAllowed(method, allowed);
}

function notAllowed(method: string, allowed: string): Reply {
	return plainText(405, `method ${method} not allowed`, { Allow: allowed });
}

const encodeQuery = recordEncoder(queryJson);

async function list(request: ApiRequest, context: Context): Promise<Reply> {
	const options = readOptions(request);
	const result = await requireFamily(context.endpoints, "query").list(options);
	const headers = catalogHeaders(result, options, request, context, { hasCache: false });
	return jsonList(result.value, encodeQuery, { headers, getKey: ({ id }) => id });
}

async function create(request: ApiRequest, context: Context): Promise<Reply> {
	const { id, ...query } = decodeBody(jsonBody(request), queryInput);
	if (id !== "") throw new DiscoError("QUERY_INVALID", "ID must be empty when creating a new prepared query");
	return json({ ID: await requireFamily(context.endpoints, "query").create(query, writeOptions(request)) });
}

async function update(request: ApiRequest, context: Context): Promise<Reply> {
	const [, action] = actionSuffix.exec(request.item) ?? [];
	if (action !== undefined) return notAllowed("PUT", "GET");

	// As in Consul, a request without a body replaces the query with an empty one.
	const query = { ...decodeBody(jsonBody(request) || "{}", queryInput), id: request.item };
	await requireFamily(context.endpoints, "query").update(query, writeOptions(request));
	return empty();
}

async function remove(request: ApiRequest, context: Context): Promise<Reply> {
	if (actionSuffix.test(request.item)) return notAllowed("DELETE", "GET");
	await requireFamily(context.endpoints, "query").delete(request.item, writeOptions(request));
	return empty();
}

/** Handles `GET /v1/query/NAME`, and its variants that end in `/execute` or `/explain`. */
function read(request: ApiRequest, context: Context): Promise<Reply> {
	const [, action] = actionSuffix.exec(request.item) ?? [];
	const name = request.item.replace(actionSuffix, "");
	if (action === "execute") return execute(request, context, name);
	if (action === "explain") return explain(request, context, name);
	return readDefinition(request, context, name);
}

async function readDefinition(request: ApiRequest, context: Context, id: string): Promise<Reply> {
	const options = readOptions(request);
	const result = await requireFamily(context.endpoints, "query").get(id, options);
	const { value } = result;
	if (value === undefined) return unknownQueryReply(context, result);

	return jsonList([value], encodeQuery, {
		headers: catalogHeaders(result, options, request, context, { hasCache: false }),
	});
}

async function explain(request: ApiRequest, context: Context, name: string): Promise<Reply> {
	const options = readOptions(request);
	const result: Result<PreparedQueryRecord | undefined> = await requireFamily(context.endpoints, "query").explain(
		name,
		options,
	);
	const { value } = result;
	if (value === undefined) return unknownQueryReply(context, result);

	const headers = catalogHeaders(result, options, request, context, { hasCache: false });
	return json({ Query: queryJson.shape(value), ...queryMetaFields(result, options.effective) }, headers);
}

async function execute(request: ApiRequest, context: Context, name: string): Promise<Reply> {
	const options = readOptions(request);
	// Distances are known only within this datacenter, so results from another one cannot be sorted by them.
	const isRemote = isForOtherDatacenter(request, context.config);
	const near = isRemote ? "" : (request.query.first("near") ?? "");

	const result = await requireFamily(context.endpoints, "query").execute(
		name,
		{
			agentNode: isRemote ? "" : context.config.nodeName,
			...(near === "" ? {} : { near }),
			sourceIp: request.clientAddress(),
			limit: parseLimit(request),
		},
		options,
	);

	const { value } = result;
	if (value === undefined) {
		// When Consul serves this request from its cache, it loses the type of the error and returns 500.
		const status = options.cached && context.config.compat ? 500 : 404;
		return { ...unknownQueryReply(context, result), status };
	}

	const headers = catalogHeaders(result, options, request, context, { hasCache: true });
	const nodes = value.instances.map(({ node, service, checks }) => ({
		Node: nodeJson.shape(node),
		Service: bareServiceJson(service),
		// Unlike the health endpoints, this one returns null if there are no checks.
		Checks: checks.length === 0 ? null : checks.map(bareCheckJson),
	}));

	return json(
		{
			Service: value.service,
			Nodes: nodes,
			DNS: { TTL: value.dnsTtl },
			Datacenter: value.datacenter,
			Failovers: value.failovers,
			...queryMetaFields(result, options.effective),
		},
		headers,
	);
}

/** Returns the maximum number of instances; 0 means all. */
function parseLimit({ query }: ApiRequest): number {
	const text = query.first("limit") ?? "";
	if (text === "") return 0;
	if (/^[+-]?\d{1,15}$/.test(text)) return Math.max(0, Number(text));
	throw new DiscoError("NUMBER_INVALID", `Bad limit: strconv.Atoi: parsing ${JSON.stringify(text)}: invalid syntax`);
}

/**
 * Returns the 404 response for a query that does not exist. In this response, Consul wrongly reports that no leader is
 * known; disco imitates that only with `-compat`.
 */
function unknownQueryReply(context: Context, result: Result<unknown>): Reply {
	return plainText(404, "Query not found", {
		...indexHeaders(result),
		...(context.config.compat ? { "X-Consul-Knownleader": "false" } : {}),
	});
}
