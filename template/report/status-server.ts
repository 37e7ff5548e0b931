import { DiscoError, errorMessage } from "../../lib/errors.ts";
import type { Logger } from "../../lib/log/index.ts";
import { type Page, type StatusServer, serveStatus } from "../../protocol/tools/status-server.ts";
import { templateFamilies } from "./metrics.ts";
import type { Status } from "./status.ts";

/**
 * Starts the HTTP server for `-http`. It serves:
 *
 * - `/health`: 200 while the program is running;
 * - `/ready`: 200 if every template is rendered, otherwise 503 with the missing data;
 * - `/metrics` and `/v1/templates`.
 *
 * Responses contain the names of keys and services, but no values. Error: `ADDRESS_IN_USE`.
 */
export function startStatusServer(
	{ host, port }: { readonly host: string; readonly port: number },
	status: () => Status,
	logger: Logger,
): Promise<StatusServer> {
	return serveStatus({
		host,
		port,
		logger,
		page: (path) => renderPage(path, status),
		metrics: () => templateFamilies(status()),
		wrongMethod: (method) => json(405, { Error: `method ${method} is not supported; use GET` }),
		listenError: (error) =>
			new DiscoError("ADDRESS_IN_USE", `http: cannot listen on ${host}:${port}: ${errorMessage(error)}`),
	});
}

function renderPage(path: string, status: () => Status): Page {
	switch (path) {
		case "/health":
			return json(200, { Status: "ok" });
		case "/ready": {
			const { Ready, Templates } = status();
			return json(Ready ? 200 : 503, { Ready, Open: Templates.filter(({ State }) => State !== "rendered") });
		}
		case "/v1/templates":
			return json(200, status());
		default:
			return json(404, { Error: "unknown path; use /health, /ready, /metrics or /v1/templates" });
	}
}

function json(status: number, value: unknown): Page {
	return { status, type: "application/json", body: `${JSON.stringify(value, null, "\t")}\n` };
}
