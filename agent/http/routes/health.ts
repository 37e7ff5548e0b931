import { type CheckRecord, hasProtectedInstances, type InstanceRecord, type Result } from "../../endpoints/index.ts";
import type { MethodName } from "../../security/authorization/index.ts";
import { checkJson, healthEntryJson } from "../../structs/index.ts";
import { badRequest } from "../handler/failures.ts";
import { applyFilter, compileFilterParam } from "../handler/filtering.ts";
import { sortNearestFirst } from "../handler/near.ts";
import { parseNodeMetaParams, parsePassingParam } from "../handler/parameters.ts";
import { readOptions } from "../handler/read-options.ts";
import { jsonList, type Reply } from "../handler/reply.ts";
import { catalogHeaders } from "../handler/response-headers.ts";
import type { ApiRequest, Context, Operation, Route } from "../handler/route.ts";
import {
	briefCheckJson,
	checkKey,
	elementEncoder,
	encodeEntryWithStarting,
	instanceKey,
	recordEncoder,
} from "../handler/shapes.ts";
import { sharedIfUnfiltered } from "./catalog.ts";

type HealthReadOptions = ReturnType<typeof readOptions> & ReturnType<typeof parseNodeMetaParams>;

/** `/v1/health/...` lists checks, and service instances with their checks. An empty result is `[]`, never null. */
export const healthRoutes: readonly Route[] = [
	{
		path: "/v1/health/node/",
		about: { GET: { summary: "List the checks of a node", item: "node", query: ["blocking", "filter"] } },
		isCacheable: true,
		methods: {
			GET: checksOperation("health.node", "Missing node name", (name, read, { endpoints }) =>
				endpoints.health.node(name, read),
			),
		},
	},
	{
		path: "/v1/health/checks/",
		about: { GET: { summary: "List the checks of a service", item: "service", query: ["catalog"] } },
		isCacheable: true,
		methods: {
			GET: checksOperation("health.checks", "Missing service name", (name, read, { endpoints }) =>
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
		isCacheable: true,
		methods: {
			GET: checksOperation("health.state", "Missing check state", (state, read, { endpoints }) =>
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
				query: ["catalog", "service", "tag", "passing", "brief", "starting"],
			},
		},
		isCacheable: true,
		methods: {
			GET: { permission: "guarded", calls: ["health.service", "coordinate.sortNear"], handle: listInstances },
		},
	},
];

const encodeCheck = recordEncoder(checkJson);
const encodeEntry = recordEncoder(healthEntryJson);
const encodeBriefEntry = elementEncoder((entry: InstanceRecord) => ({
	...healthEntryJson.shape(entry),
	Checks: entry.checks.map(briefCheckJson),
}));

/** Creates one of the three endpoints that return checks. They differ only in which checks they read. */
function checksOperation(
	method: MethodName,
	missingItemMessage: string,
	readChecks: (item: string, read: HealthReadOptions, context: Context) => Promise<Result<readonly CheckRecord[]>>,
): Operation {
	return {
		permission: "guarded",
		calls: [method, "coordinate.sortNear"],
		handle: async (request, context) => {
			const read = readOptions(request);
			if (request.item === "") throw badRequest(missingItemMessage);
			const filter = compileFilterParam(request, "check");

			const result = await readChecks(request.item, { ...read, ...parseNodeMetaParams(request) }, context);
			const headers = catalogHeaders(result, read, request, context, { hasCache: false });

			const sorted = await sortNearestFirst(request, context, result.value, ({ node }) => node);
			const visible = await applyFilter(filter, sorted, checkJson.view);
			return jsonList(visible, encodeCheck, {
				headers,
				getKey: checkKey,
				...sharedIfUnfiltered(visible, result, "checks"),
			});
		},
	};
}

async function listInstances(request: ApiRequest, context: Context): Promise<Reply> {
	const read = readOptions(request);
	// A browser cannot send the names `.` and `..` in a path. Consul has no such parameter.
	const name = request.item || (context.config.compat ? "" : (request.query.first("service") ?? ""));
	if (name === "") throw badRequest("Missing service name");
	const filter = compileFilterParam(request, "health-service");
	const criteria = { tags: request.query.all("tag"), passing: parsePassingParam(request) };

	const result = await context.endpoints.health.service(
		name,
		Object.assign(read, criteria, parseNodeMetaParams(request)),
	);

	const headers = catalogHeaders(result, read, request, context, { hasCache: true });
	if (context.config.compat) Object.assign(headers, streamingHeaders(read, request));
	if (hasProtectedInstances(result.value)) headers["X-Disco-Protected"] = "true";

	const sorted = await sortNearestFirst(request, context, result.value, ({ node }) => node.node);
	const visible = await applyFilter(filter, sorted, healthEntryJson.view);
	const { view, encode } = chooseEntryFormat(request);
	return jsonList(visible, encode, {
		headers,
		getKey: instanceKey,
		isSelection: visible !== result.value,
		...sharedIfUnfiltered(visible, result, view),
	});
}

function chooseEntryFormat({ query }: ApiRequest) {
	if (query.has("brief")) return { view: "brief-health-service", encode: encodeBriefEntry };
	if (query.has("starting")) return { view: "starting-health-service", encode: encodeEntryWithStarting };
	return { view: "health-service", encode: encodeEntry };
}

/**
 * Returns the headers that Consul sends for a blocking or cached health query. Consul serves those from its streaming
 * backend (except with `?near`), and then reports that no leader is known. That is misleading, so disco sends these
 * headers only with `-compat`.
 */
export function streamingHeaders(
	read: ReturnType<typeof readOptions>,
	{ query }: ApiRequest,
): Readonly<Record<string, string>> {
	if (!read.cached && read.minIndex === 0) return {};
	if (query.first("near")) return {};
	return { "X-Consul-Knownleader": "false", "X-Consul-Query-Backend": "streaming" };
}
