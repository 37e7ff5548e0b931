import { DiscoError, errorMessage } from "../../lib/errors.ts";
import type { Logger } from "../../lib/log/index.ts";
import { tryParseListenAddress } from "../../lib/net/listen-address.ts";
import { type Page, plainPage, serveStatus } from "../../protocol/tools/status-server.ts";
import { type EnvStatus, envMetricFamilies } from "./metrics.ts";

/**
 * Serves `/health` (200 while disco-env is running), `/ready` (200 once the command has its variables, otherwise 503)
 * and `/metrics`. Responses never contain variable names or values. Returns a function that stops the server. Errors:
 * `FLAG_VALUE_INVALID`, `HTTP_LISTEN`.
 */
export async function startStatusServer(address: string, status: () => EnvStatus, logger: Logger): Promise<() => void> {
	const parsed = tryParseListenAddress(address);
	if (parsed === undefined)
		throw new DiscoError(
			"FLAG_VALUE_INVALID",
			`option -http: invalid address "${address}"; expected PORT or HOST:PORT, such as 9099`,
		);

	const { host, port } = parsed;
	const server = await serveStatus({
		host,
		port,
		logger,
		page: (path) => renderPage(path, status()),
		metrics: () => envMetricFamilies(status()),
		listenError: (error) =>
			new DiscoError("HTTP_LISTEN", `-http: cannot listen on ${host}:${port}: ${errorMessage(error)}`),
	});
	return () => void server.close();
}

function renderPage(path: string, { isReady }: EnvStatus): Page {
	switch (path) {
		case "/health":
			return plainPage(200, "ok\n");
		case "/ready":
			return isReady
				? plainPage(200, "ready\n")
				: plainPage(503, "the variables or their last change have not been applied\n");
		default:
			return plainPage(404, "not found; use /health, /ready or /metrics\n");
	}
}
