import { type Encodable, type JsonSchema, schemaOf } from "../../../lib/json/index.ts";
import { version } from "../../../lib/version.ts";
import { type Description, groups, parameters } from "../handler/description.ts";
import { json } from "../handler/reply.ts";
import type { Method, Operation, Route } from "../handler/route.ts";

type Struct = { readonly [field: string]: Encodable | undefined };

/**
 * `/v1/openapi.json` (disco only): a machine-readable description of the API. The document is generated from the routes
 * and parsers themselves.
 */
export function openApiRoutes(routes: readonly Route[]): readonly Route[] {
	let document: Struct | undefined;
	const route: Route = {
		path: "/v1/openapi.json",
		about: { GET: { summary: "Read this document" } },
		methods: {
			GET: {
				permission: "open",
				handle: () => {
					document ??= openApiDocument([...routes, route]);
					return json(document);
				},
			},
		},
	};

	return [route];
}

/**
 * Returns the OpenAPI 3.1 document for the routes that have a description. Routes that reject every request have none.
 */
export function openApiDocument(routes: readonly Route[]): Struct {
	const paths = new Map<string, Struct>();
	for (const route of routes) {
		for (const [method, operation] of Object.entries(route.methods) as [Method, Operation][]) {
			const description = route.about?.[method];
			if (description === undefined) continue;

			const path = description.item === undefined ? route.path : `${route.path}{${description.item}}`;
			paths.set(path, {
				...paths.get(path),
				[method.toLowerCase()]: operationJson(operation, description, `${method} ${path}`),
			});
		}
	}

	return {
		openapi: "3.1.0",
		info: {
			title: "disco agent",
			version,
			description:
				"Service discovery, health, key-value store, sessions and queries; compatible with Consul 1.14, with additions of its own. Field names in request bodies are case-insensitive.",
			license: { name: "Apache-2.0", identifier: "Apache-2.0" },
		},
		servers: [{ url: "http://127.0.0.1:8500" }],
		security: [{}, { token: [] }, { bearer: [] }],
		paths: Object.fromEntries(paths),
		components: {
			parameters: Object.fromEntries(
				Object.entries(parameters).map(([name, [type, text]]) => [name, parameterJson(name, type, text)]),
			),
			securitySchemes: {
				token: { type: "apiKey", in: "header", name: "X-Consul-Token" },
				bearer: { type: "http", scheme: "bearer" },
			},
		},
	};
}

/** Returns the OpenAPI description of an operation. `methodAndPath` has the form `GET /v1/kv/{key}`. */
function operationJson(operation: Operation, description: Description, methodAndPath: string): Struct {
	const { summary, item, bodyType, responseType = "application/json" } = description;

	// For example, `GET /v1/kv/{key}` has the ID `get_kv_key` and the tag `kv`.
	const operationId = methodAndPath
		.replace(/^(\w+) \/v1\//, (_match, method: string) => `${method.toLowerCase()}_`)
		.replaceAll(/[{}]/g, "")
		.replaceAll(/[^a-zA-Z0-9]+/g, "_");
	const tag = methodAndPath.split("/")[2] ?? "";

	const pathParameters =
		item === undefined ? [] : [{ name: item, in: "path", required: true, schema: { type: "string" } }];
	const queryNames = (description.query ?? []).flatMap((name) => (isGroup(name) ? groups[name] : [name]));
	const queryParameters = [...new Set(queryNames)].map((name) => ({ $ref: `#/components/parameters/${name}` }));

	const hasBody = operation.body !== undefined || bodyType !== undefined;
	const requiresSpecificPermission = typeof operation.permission !== "string";

	return {
		operationId,
		summary,
		tags: [tag],
		parameters: [...pathParameters, ...queryParameters, { $ref: "#/components/parameters/pretty" }],
		...(hasBody ? { requestBody: { content: bodyContent(operation, bodyType) } } : {}),
		responses: {
			"200": { description: "success", content: { [responseType]: { schema: {} } } },
			...(requiresSpecificPermission ? { "403": { description: permissionText(operation) } } : {}),
			default: { description: "an error, as text", content: { "text/plain": { schema: { type: "string" } } } },
		},
	};
}

function bodyContent({ body }: Operation, bodyType: string | undefined): Struct {
	if (body === undefined) return { [bodyType ?? "application/octet-stream"]: {} };
	return { "application/json": { schema: schemaJson(schemaOf(body)) } };
}

function permissionText({ permission }: Operation): string {
	if (typeof permission === "string") return permission;
	return `the token lacks ${permission.resource}:${permission.access}`;
}

function isGroup(name: string): name is keyof typeof groups {
	return Object.hasOwn(groups, name);
}

function parameterJson(name: string, type: string, description: string): Struct {
	const schema = type === "flag" ? { type: ["string", "boolean"] } : { type };
	return {
		name,
		in: "query",
		description,
		...(type === "flag" ? { allowEmptyValue: true } : {}),
		schema,
	};
}

function schemaJson(schema: JsonSchema): Struct {
	return schema as Struct;
}
