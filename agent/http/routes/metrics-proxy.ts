import { errorMessage } from "../../../lib/errors.ts";
import { exchange } from "../../../lib/fetch/exchange.ts";
import type { MetricsProxyConfig } from "../../config/index.ts";
import { requireEvery } from "../../security/policy/index.ts";
import type { UiOptions } from "../handler/options.ts";
import { decodePercent } from "../handler/query-string.ts";
import { plainText, type Reply } from "../handler/reply.ts";
import type { ApiRequest, Context, Route } from "../handler/route.ts";

const timeoutMs = 30_000;
const bodyBytesMax = 16 * 1024 * 1024;

const prefix = "/v1/internal/ui/metrics-proxy/";

/**
 * Forwards metrics queries from the web UI to the configured server. Only the configured paths can be requested, and
 * the request's token and cookies are not forwarded.
 */
export function metricsProxyRoutes(ui: UiOptions | undefined): readonly Route[] {
	const handle = (request: ApiRequest, context: Context): Reply | Promise<Reply> => {
		if (ui === undefined) return plainText(404, "UI is not enabled");
		const proxy = ui.metrics?.proxy;
		if (proxy === undefined) return plainText(404, "Metrics proxy is not enabled");

		requireEvery(request.caller, { resource: "node", access: "read" });
		requireEvery(request.caller, { resource: "service", access: "read" });

		const path = resolveAllowedPath(`/${request.item}`, proxy);
		if (path === undefined) {
			return plainText(403, `The path /${request.item} is not in ui_config.metrics_proxy.path_allowlist\n`);
		}
		return forward(new URL(path + queryWithoutToken(request), proxy.baseUrl), proxy, request, context);
	};

	return [
		{
			path: prefix,
			about: { GET: { summary: "Query the web UI's metrics server", item: "path" } },
			methods: { GET: { permission: "filtered", handle } },
		},
	];
}

/**
 * Returns the path to request from the metrics server, or undefined if the allowlist does not contain it. Consul
 * compares the allowlist with the full path; disco also accepts entries that omit the base URL's path.
 */
function resolveAllowedPath(item: string, { baseUrl, allowedPaths }: MetricsProxyConfig): string | undefined {
	const { pathname } = new URL(baseUrl);
	const fullPath = `${pathname.replace(/\/$/, "")}${item}`;
	return allowedPaths.includes(fullPath) || allowedPaths.includes(item) ? encodeURI(fullPath) : undefined;
}

/** Returns the query string without its `token` parameter. */
function queryWithoutToken({ url }: ApiRequest): string {
	const [, query = ""] = url.split(/\?(.*)/s, 2);
	const parts = query.split("&").filter((part) => part !== "" && !/^token(?:=|$)/i.test(decodePercent(part) ?? part));
	return parts.length === 0 ? "" : `?${parts.join("&")}`;
}

async function forward(
	url: URL,
	{ headers }: MetricsProxyConfig,
	request: ApiRequest,
	{ logger }: Context,
): Promise<Reply> {
	const disconnected = new AbortController();
	request.signal({ endsByItself: true }).addEventListener("abort", () => disconnected.abort());

	try {
		const response = await exchange(url, {
			headers: { accept: request.headers.accept ?? "*/*", ...Object.fromEntries(headers) },
			signal: disconnected.signal,
			timeoutMs,
			bytesMax: bodyBytesMax,
		});
		if (response.isTruncated) throw new Error(`the response exceeds ${bodyBytesMax} bytes`);

		const contentType = response.headers["content-type"] ?? "application/octet-stream";
		return { status: response.status, headers: {}, body: { kind: "bytes", bytes: response.body, contentType } };
	} catch (error) {
		// Do not log a failure that was caused by the client disconnecting.
		if (!disconnected.signal.aborted) {
			logger.warn("failed to query the web UI's metrics server", {
				url: url.origin + url.pathname,
				error: errorMessage(error),
			});
		}
		return plainText(502, "The metrics server did not respond; see the agent's log for details.\n");
	}
}
