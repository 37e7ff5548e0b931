import { createServer } from "node:http";
import type { AddressInfo } from "node:net";
import { errorMessage } from "../../lib/errors.ts";
import type { Logger } from "../../lib/log/index.ts";
import { contentTypes, formatMetrics, type MetricFamily, parseMetricsFormat } from "../../lib/metrics/index.ts";

/** An HTTP response. `type` is its content type. */
export interface Page {
	readonly status: number;
	readonly type: string;
	readonly body: string;
}

export interface StatusServerOptions {
	readonly host: string;
	readonly port: number;
	/** Returns the page for any path other than `/metrics`, including paths that do not exist. */
	readonly page: (path: string) => Page | Promise<Page>;
	readonly metrics: () => readonly MetricFamily[] | Promise<readonly MetricFamily[]>;
	/** Returns the page for a method other than GET and HEAD. The default is a plain-text 405. */
	readonly wrongMethod?: (method: string) => Page;
	/** Converts a failure to listen into the program's own error. */
	readonly listenError: (cause: Error) => Error;
	/** Receives errors from the server and from pages. */
	readonly logger: Pick<Logger, "error">;
}

export interface StatusServer {
	/** `http://host:port`, with the actual port. */
	readonly url: string;
	/** Stops the server. Can be called several times. */
	close(): Promise<void>;
}

/** A client that has not sent its request within this time is disconnected. */
const requestMsMax = 10_000;
/** Maximum number of connections. Additional ones are refused. */
const connectionsMax = 100;

export function plainPage(status: number, body: string): Page {
	return { status, type: "text/plain; charset=utf-8", body };
}

/** Starts a read-only server for `/metrics` and the pages of a program. It does not keep the process running. */
export async function serveStatus(options: StatusServerOptions): Promise<StatusServer> {
	const { host, port } = options;
	const server = createServer({ requestTimeout: requestMsMax, headersTimeout: requestMsMax }, (request, response) => {
		const { method = "", url = "/" } = request;
		void handleRequest(method, url, options).then(({ status, type, body }) => {
			response.writeHead(status, { "content-type": type, "cache-control": "no-store" });
			response.end(method === "HEAD" ? "" : body);
		});
	});
	server.maxConnections = connectionsMax;

	await new Promise<void>((resolve, reject) => {
		const fail = (error: Error) => reject(options.listenError(error));
		server.once("error", fail);
		server.listen(port, host, () => {
			server.off("error", fail).on("error", (error) => options.logger.error(`-http: ${errorMessage(error)}`));
			resolve();
		});
	});
	server.unref();

	return {
		url: `http://${host.includes(":") ? `[${host}]` : host}:${(server.address() as AddressInfo).port}`,
		close: () =>
			new Promise((resolve) => {
				server.close(() => resolve());
				server.closeAllConnections();
			}),
	};
}

async function handleRequest(method: string, url: string, options: StatusServerOptions): Promise<Page> {
	if (method !== "GET" && method !== "HEAD")
		return options.wrongMethod?.(method) ?? plainPage(405, "only GET and HEAD are supported\n");

	const [path = "", query] = url.split("?", 2);
	try {
		if (path !== "/metrics") return await options.page(path);
		const format = parseMetricsFormat(query);
		return { status: 200, type: contentTypes[format], body: formatMetrics(await options.metrics(), format) };
	} catch (error) {
		options.logger.error(`failed to serve ${url}: ${errorMessage(error)}`);
		return plainPage(500, `${errorMessage(error)}\n`);
	}
}
