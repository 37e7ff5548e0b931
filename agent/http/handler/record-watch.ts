import type { Use } from "../../../protocol/api/index.ts";
import type { ToolLog } from "../../datacenter/index.ts";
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
const webUiClientName = "disco-ui";

/**
 * Records that a client is watching a service, node or key, so that `/v1/disco/consumers` can list the programs that
 * depend on it. Returns the function to call when the request ends, or undefined if the request is not recorded.
 */
export function recordWatch(
	route: string,
	request: Pick<ApiRequest, "item" | "query" | "headers" | "clientAddress">,
	{ toolLog, config }: { readonly toolLog: ToolLog | undefined; readonly config: Context["config"] },
): (() => void) | undefined {
	const kind = watchedRoutes.get(route);
	if (kind === undefined || toolLog === undefined) return undefined;

	const { item, query, headers } = request;
	const datacenter = query.first("dc") ?? "";
	const tool = headers["x-disco-client"];
	const isForOtherDatacenter = datacenter !== "" && datacenter !== config.datacenter;
	if (tool === webUiClientName || isForOtherDatacenter) return undefined;

	return toolLog.recordWatch({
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
	// The last segment of `/v1/health/state/` is a check state rather than a service name, so no name is recorded.
	return { Kind: kind, Name: route === "/v1/health/state/" ? "" : item };
}
