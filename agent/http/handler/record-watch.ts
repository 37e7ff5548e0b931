import type { Use } from "../../../lib/api/index.ts";
import type { ConsumerLog } from "../../datacenter/index.ts";
import type { ApiRequest, Context } from "./route.ts";

/** The routes whose blocking queries reveal what a client depends on, and the kind of dependency. */
const watchedRoutes: ReadonlyMap<string, Use["Kind"]> = new Map([
	["/v1/catalog/services", "service"],
	["/v1/disco/service-changes", "service"],
	["/v1/catalog/service/", "service"],
	["/v1/catalog/connect/", "service"],
	["/v1/health/service/", "service"],
	["/v1/health/connect/", "service"],
	["/v1/health/ingress/", "service"],
	["/v1/health/checks/", "service"],
	["/v1/health/state/", "service"],
	["/v1/catalog/nodes", "node"],
	["/v1/catalog/node/", "node"],
	["/v1/catalog/node-services/", "node"],
	["/v1/health/node/", "node"],
	["/v1/kv/", "key"],
] as const);

/**
 * The value of `X-Disco-Client` in requests from the web UI. These are not recorded, because viewing a service is not a
 * dependency on it.
 */
const webUi = "disco-ui";

/**
 * Records the client of a request that waits for changes. Returns the function to call when the request ends, or
 * undefined if the client is not recorded.
 */
export function recordWatch(
	route: string,
	request: Pick<ApiRequest, "item" | "query" | "headers" | "clientAddress">,
	{ consumers, config }: { readonly consumers: ConsumerLog | undefined; readonly config: Context["config"] },
): (() => void) | undefined {
	const kind = watchedRoutes.get(route);
	if (kind === undefined || consumers === undefined) return undefined;

	const { item, query, headers } = request;
	const datacenter = query.first("dc") ?? "";
	const tool = headers["x-disco-client"];
	if (tool === webUi || (datacenter !== "" && datacenter !== config.datacenter)) return undefined;

	return consumers.recordWatch({
		use: describeUse(kind, route, request),
		request: route + item,
		address: request.clientAddress(),
		userAgent: headers["user-agent"] ?? "",
		tool: typeof tool === "string" ? tool : "",
	});
}

function describeUse(kind: Use["Kind"], route: string, { item, query }: Pick<ApiRequest, "item" | "query">): Use {
	if (kind === "key") {
		const isPrefix = query.has("recurse") || query.has("keys");
		return { Kind: isPrefix ? "prefix" : "key", Name: item || (query.first("key") ?? "") };
	}
	// This path ends with a check state, not a name.
	return { Kind: kind, Name: route === "/v1/health/state/" ? "" : item };
}
