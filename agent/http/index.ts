/**
 * The HTTP API: parses requests, checks permissions, calls the local agent or the servers, and encodes the responses.
 */

export type {
	ClusterActions,
	ComputeStatus,
	HttpConfig,
	HttpListenAddress,
	HttpServer,
	HttpServerOptions,
	HttpTls,
	RouteReader,
} from "./handler/options.ts";
export type { RecordWrite } from "./handler/write-event.ts";
export { responseFilters, selectorFilter } from "./response-filters.ts";
export { requireFamily } from "./routes/families.ts";
export { createHttpServer } from "./server/server.ts";
