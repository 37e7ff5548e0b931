import { type IncomingMessage, request as requestHttp } from "node:http";
import { request as requestHttps } from "node:https";
import { createTimeoutSignal } from "../../../lib/async/timeout-signal.ts";
import { ByteQueue } from "../../../lib/collections/byte-queue.ts";
import { errorMessage } from "../../../lib/errors.ts";
import { clientTls } from "../../../lib/tls/index.ts";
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
	const timeout = createTimeoutSignal(disconnected.signal, timeoutMs);
	request.signal({ endsByItself: true }).addEventListener("abort", () => disconnected.abort());

	try {
		const response = await new Promise<IncomingMessage>((resolve, reject) => {
			const sendRequest = url.protocol === "https:" ? requestHttps : requestHttp;
			sendRequest(url, {
				...(url.protocol === "https:" ? clientTls() : {}),
				signal: timeout.signal,
				headers: { accept: request.headers.accept ?? "*/*", ...Object.fromEntries(headers) },
			})
				.on("response", resolve)
				.on("error", reject)
				.end();
		});

		const bytes = await readBody(response);
		const contentType = response.headers["content-type"] ?? "application/octet-stream";
		return { status: response.statusCode ?? 502, headers: {}, body: { kind: "bytes", bytes, contentType } };
	} catch (error) {
		const reason = timeout.signal.aborted ? `no response within ${timeoutMs / 1_000} seconds` : errorMessage(error);
		// Do not log a failure that was caused by the client disconnecting.
		if (!disconnected.signal.aborted) {
			logger.warn("failed to query the web UI's metrics server", {
				url: url.origin + url.pathname,
				error: reason,
			});
		}
		return plainText(502, "The metrics server did not respond; see the agent's log for details.\n");
	} finally {
		timeout.end();
	}
}

async function readBody(response: IncomingMessage): Promise<Uint8Array> {
	const pieces = new ByteQueue();
	for await (const piece of response as AsyncIterable<Buffer>) {
		if (pieces.sizeBytes + piece.length > bodyBytesMax) throw new Error(`the response exceeds ${bodyBytesMax} bytes`);
		pieces.push(piece);
	}
	return pieces.takeAll();
}
