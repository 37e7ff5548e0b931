import type { Encodable } from "../../../lib/json/index.ts";
import type { SchemaName } from "../filter/index.ts";
import type { Description } from "../handler/description.ts";
import { badRequest } from "../handler/failures.ts";
import { compileFilterParam } from "../handler/filtering.ts";
import { parsePassingParam } from "../handler/parameters.ts";
import { readOptions } from "../handler/read-options.ts";
import { json, plainText, type Reply } from "../handler/reply.ts";
import { catalogHeaders, indexHeaders } from "../handler/response-headers.ts";
import type { ApiRequest, Context, Method, Operation, Route } from "../handler/route.ts";
import { streamingHeaders } from "./health.ts";

/**
 * Endpoints that list the proxies or gateways of a service. Their responses are always empty. `schema` defines the
 * fields for `?filter=`, and is `none` if the endpoint has no filter.
 */
const emptyListEndpoints: readonly {
	readonly path: string;
	readonly schema: SchemaName | "none";
	readonly about: Description;
}[] = [
	{
		path: "/v1/catalog/connect/",
		schema: "catalog-service",
		about: { summary: "List the proxies of a service; always empty", item: "service", query: ["catalog"] },
	},
	{
		path: "/v1/catalog/gateway-services/",
		schema: "none",
		about: { summary: "List the services of a gateway; always empty", item: "gateway", query: ["blocking"] },
	},
	{
		path: "/v1/health/connect/",
		schema: "health-service",
		about: {
			summary: "List the proxies of a service with their health; always empty",
			item: "service",
			query: ["catalog", "passing"],
		},
	},
	{
		path: "/v1/health/ingress/",
		schema: "health-service",
		about: {
			summary: "List the gateways of a service with their health; always empty",
			item: "service",
			query: ["catalog", "passing"],
		},
	},
];

/** Endpoints that need a service mesh, config entries or peering, with their methods. They return 404. */
const unsupportedEndpoints: Readonly<Record<string, readonly Method[]>> = {
	"/v1/agent/connect/authorize": ["POST"],
	"/v1/config": ["PUT"],
	"/v1/config/": ["GET", "DELETE"],
	"/v1/connect/ca/configuration": ["GET", "PUT"],
	"/v1/connect/intentions": ["GET", "POST"],
	"/v1/connect/intentions/": ["GET", "PUT", "DELETE"],
	"/v1/discovery-chain/": ["GET", "POST"],
	"/v1/internal/federation-states": ["GET"],
	"/v1/internal/federation-states/mesh-gateways": ["GET"],
	"/v1/internal/federation-state/": ["GET"],
	"/v1/peering/": ["GET", "DELETE"],
	"/v1/peering/establish": ["POST"],
	"/v1/peering/token": ["POST"],
	"/v1/peerings": ["GET"],
};

/**
 * Requests that Consul's UI makes to detect whether there is a service mesh. They get the responses that the UI
 * expects, instead of the 404 for `unsupportedEndpoints`.
 */
const meshDetectionOperations: Readonly<Record<string, Route["methods"]>> = {
	"/v1/connect/intentions": { GET: { permission: "guarded", calls: ["catalog.service"], handle: handleIntentions } },
	"/v1/discovery-chain/": {
		GET: { permission: "open", handle: discoveryChain },
		POST: { permission: "open", handle: discoveryChain },
	},
};

/**
 * Requests from Consul's UI for mesh services and gateways. Without a mesh, the UI does not link to those pages, but
 * bookmarks can still lead there.
 */
const uiOperations: Readonly<Record<string, Operation>> = {
	"/v1/internal/ui/service-topology/": uiOperation("service", (request) => {
		const kind = request.query.first("kind");
		if (kind === undefined) throw badRequest("Missing service kind");
		if (kind !== "" && kind !== "ingress-gateway") {
			throw badRequest(`Unsupported service kind ${JSON.stringify(kind)}`);
		}

		const protocol = kind === "" ? "tcp" : "";
		return { Protocol: protocol, TransparentProxy: false, Upstreams: [], Downstreams: [], FilteredByACLs: false };
	}),
	"/v1/internal/ui/gateway-services-nodes/": uiOperation("gateway", () => []),
	"/v1/internal/ui/gateway-intentions/": uiOperation("gateway", () => []),
};

export const unsupportedMeshPaths = Object.keys(unsupportedEndpoints);

/**
 * The service mesh endpoints. Those that query a service return an empty result, and all others report that disco has
 * no service mesh.
 */
export const meshRoutes: readonly Route[] = [
	...emptyListEndpoints.map(
		({ path, schema, about }): Route => ({
			path,
			about: { GET: about },
			methods: { GET: emptyListOperation(path, schema) },
		}),
	),
	...Object.entries(unsupportedEndpoints).map(
		([path, methods]): Route => ({
			path,
			methods: { ...unsupportedMethods(path, methods), ...meshDetectionOperations[path] },
		}),
	),
	...Object.entries(uiOperations).map(
		([path, operation]): Route => ({
			path,
			about: { GET: { summary: "Show a part of the service mesh; always empty", item: "name", query: ["blocking"] } },
			methods: { GET: operation },
		}),
	),
];

function handleIntentions(request: ApiRequest, context: Context): Promise<Reply> {
	return constantReply([], request, context);
}

/**
 * Responds with a constant value. It reads a service that cannot exist, so that a blocking query waits as usual.
 * Otherwise, the UI would poll in a tight loop.
 */
async function constantReply(value: Encodable, request: ApiRequest, { endpoints }: Context): Promise<Reply> {
	const { filteredByAcls: _, ...result } = await endpoints.catalog.service("", readOptions(request));
	return json(value, indexHeaders(result));
}

function uiOperation(itemName: string, buildBody: (request: ApiRequest) => Encodable): Operation {
	return {
		permission: { resource: "service", access: "read", of: ({ item }) => (item === "" ? undefined : item) },
		calls: ["catalog.service"],
		handle: async (request, context) => {
			if (request.item === "") throw badRequest(`Missing ${itemName} name`);
			return constantReply(buildBody(request), request, context);
		},
	};
}

/**
 * Responds like Consul without a service mesh. The UI recognizes this text, and would show any other error to the user.
 */
function discoveryChain({ item }: ApiRequest): Reply {
	if (item === "") throw badRequest("Missing chain name");
	return plainText(500, "Connect must be enabled in order to use this endpoint");
}

function emptyListOperation(path: string, schema: SchemaName | "none"): Operation {
	const operation = {
		calls: ["catalog.service"],
		handle: async (request: ApiRequest, context: Context): Promise<Reply> => {
			const read = readOptions(request);
			if (request.item === "") throw badRequest("Missing service name");
			// Parse these parameters only to reject invalid values, as Consul does.
			if (schema !== "none") compileFilterParam(request, schema);
			if (schema === "health-service") parsePassingParam(request);

			// The list is always empty, so never report that ACLs hid something from it.
			const { filteredByAcls: _, ...result } = await context.endpoints.catalog.service(request.item, read);
			return json([], {
				...catalogHeaders(result, read, request, context, { hasCache: schema !== "none" }),
				...(path === "/v1/health/connect/" && context.config.compat ? streamingHeaders(read, request) : {}),
			});
		},
	} as const;

	if (schema !== "none") return { ...operation, permission: "guarded" };
	// Only the list of a gateway's services has no schema. Consul rejects requests for it without the permission, whereas
	// it merely filters the other lists.
	const of = ({ item }: ApiRequest) => (item === "" ? undefined : item);
	return { ...operation, permission: { resource: "service", access: "read", of } };
}

function unsupportedMethods(path: string, methods: readonly Method[]): Route["methods"] {
	const operation: Operation = {
		permission: "open",
		handle: () =>
			plainText(404, `Endpoint ${path} is not supported: disco has no service mesh, config entries or peering\n`),
	};
	return Object.fromEntries(methods.map((method) => [method, operation]));
}
