import { type CheckRecord, hasProtected, type InstanceRecord, type Result } from "../../endpoints/index.ts";
import type { MethodName } from "../../security/authorization/index.ts";
import { checkJson, healthEntryJson } from "../../structs/index.ts";
import { badRequest } from "../handler/failures.ts";
import { applyFilter, filterOf } from "../handler/filtering.ts";
import { nearestFirst } from "../handler/near.ts";
import { nodeMetaOf, passingOf } from "../handler/parameters.ts";
import { readOptions } from "../handler/read-options.ts";
import { jsonList, type Reply } from "../handler/reply.ts";
import { catalogHeaders } from "../handler/response-headers.ts";
import type { ApiRequest, Context, Operation, Route } from "../handler/route.ts";
import { briefCheckJson, checkKey, elementOf, elementOfRecord, instanceKey } from "../handler/shapes.ts";
import { sharedIf } from "./catalog.ts";

type Read = ReturnType<typeof readOptions> & ReturnType<typeof nodeMetaOf>;

/** `/v1/health/...`: the responses are always lists, never null. */
export const healthRoutes: readonly Route[] = [
	{
		path: "/v1/health/node/",
		about: { GET: { summary: "List the checks of a node", item: "node", query: ["blocking", "filter"] } },
		isQuick: true,
		methods: {
			GET: checks("health.node", "Missing node name", (name, read, { endpoints }) => endpoints.health.node(name, read)),
		},
	},
	{
		path: "/v1/health/checks/",
		about: { GET: { summary: "List the checks of a service", item: "service", query: ["catalog"] } },
		isQuick: true,
		methods: {
			GET: checks("health.checks", "Missing service name", (name, read, { endpoints }) =>
				endpoints.health.checks(name, read),
			),
		},
	},
	{
		path: "/v1/health/state/",
		about: {
			GET: {
				summary: "List the checks with a given status; use any to list all checks",
				item: "state",
				query: ["catalog"],
			},
		},
		isQuick: true,
		methods: {
			GET: checks("health.state", "Missing check state", (state, read, { endpoints }) =>
				endpoints.health.state(state, read),
			),
		},
	},
	{
		path: "/v1/health/service/",
		about: {
			GET: {
				summary: "List the instances of a service with nodes and checks",
				item: "service",
				query: ["catalog", "tag", "passing", "brief"],
			},
		},
		isQuick: true,
		methods: { GET: { permission: "guarded", asks: ["health.service", "coordinate.sortNear"], handle: service } },
	},
];

const encodeCheck = elementOfRecord(checkJson);
const encodeEntry = elementOfRecord(healthEntryJson);
const encodeBriefEntry = elementOf((entry: InstanceRecord) => ({
	...healthEntryJson.shape(entry),
	Checks: entry.checks.map(briefCheckJson),
}));

/** Creates one of the three endpoints that return checks. They differ only in which checks they read. */
function checks(
	method: MethodName,
	missing: string,
	ask: (item: string, read: Read, context: Context) => Promise<Result<readonly CheckRecord[]>>,
): Operation {
	return {
		permission: "guarded",
		asks: [method, "coordinate.sortNear"],
		handle: async (request, context) => {
			const read = readOptions(request);
			if (request.item === "") throw badRequest(missing);
			const filter = filterOf(request, "check");

			const response = await ask(request.item, { ...read, ...nodeMetaOf(request) }, context);
			const headers = catalogHeaders(response, read, request, context, { hasCache: false });

			const near = await nearestFirst(request, context, response.value, ({ node }) => node);
			const shown = await applyFilter(filter, near, checkJson.view);
			return jsonList(shown, encodeCheck, { headers, keyOf: checkKey, ...sharedIf(shown, response, "checks") });
		},
	};
}

async function service(request: ApiRequest, context: Context): Promise<Reply> {
	const read = readOptions(request);
	if (request.item === "") throw badRequest("Missing service name");
	const filter = filterOf(request, "health-service");
	const criteria = { tags: request.query.all("tag"), passing: passingOf(request) };

	const response = await context.endpoints.health.service(
		request.item,
		Object.assign(read, criteria, nodeMetaOf(request)),
	);

	const headers = catalogHeaders(response, read, request, context, { hasCache: true });
	if (context.config.compat) Object.assign(headers, streamingHeaders(read, request));
	if (hasProtected(response.value)) headers["X-Disco-Protected"] = "true";

	const near = await nearestFirst(request, context, response.value, ({ node }) => node.node);
	const shown = await applyFilter(filter, near, healthEntryJson.view);
	const isBrief = request.query.has("brief");
	return jsonList(shown, isBrief ? encodeBriefEntry : encodeEntry, {
		headers,
		keyOf: instanceKey,
		isSelection: shown !== response.value,
		...sharedIf(shown, response, isBrief ? "brief-health-service" : "health-service"),
	});
}

/**
 * Returns the headers that Consul sends if this request is blocking or cached. Consul then responds from its event
 * stream and reports that no leader is known. Only `-compat` uses these headers, because disco does know the leader.
 */
export function streamingHeaders(
	read: ReturnType<typeof readOptions>,
	{ query }: ApiRequest,
): Readonly<Record<string, string>> {
	if (!read.cached && read.minIndex === 0) return {};
	if (query.first("near")) return {};
	return { "X-Consul-Knownleader": "false", "X-Consul-Query-Backend": "streaming" };
}
