import { type IncomingMessage, type ServerResponse, STATUS_CODES } from "node:http";
import fastify, { type FastifyInstance } from "fastify";
import { BoundedMap } from "../../../lib/collections/bounded-map.ts";
import { errorMessage } from "../../../lib/errors.ts";
import { ClientRates } from "../../util/client-rates.ts";
import type { QuickRequestHandler } from "../cache/index.ts";
import type { HttpServerOptions } from "../handler/options.ts";
import { checkRequestPath, routedPath } from "../handler/paths.ts";
import { resolveReadLimits } from "../handler/read-options.ts";
import { empty, plainText, type Reply } from "../handler/reply.ts";
import { createRestrictions } from "../handler/restrictions.ts";
import type { Context, Route } from "../handler/route.ts";
import { createQuickRouteFinder } from "../quick/quick-routes.ts";
import { createRoutes } from "../routes/routes.ts";
import { type Exchange, NodeExchange } from "../wire/exchange.ts";
import { createRecentResponses } from "../wire/recent-responses.ts";
import { createResponseThrottle } from "../wire/response-throttle.ts";
import { sendWithoutCommonHeaders } from "../wire/send.ts";
import { createCrossSiteGuard } from "./cross-site-guard.ts";
import { type Dispatcher, dispatch, type RequestTimers } from "./dispatch.ts";
import type { OpenRequests } from "./open-requests.ts";
import { createPathTable, type PathTable } from "./path-table.ts";

/**
 * The methods that Fastify passes on. Even unsupported ones must reach our route, because only the route knows which
 * methods to list in its 405 response.
 */
const methods = ["GET", "HEAD", "PUT", "POST", "DELETE", "PATCH", "OPTIONS", "TRACE"];

/** Maximum number of `?cached` requests that are remembered for the `X-Cache` header. */
const cachedRequestsMax = 10_000;

/** Handles a request whose path has already been validated. `search` is the text after the `?`. */
type PathHandler = (path: string, search: string, exchange: Exchange) => Promise<void> | void;

/**
 * Creates the Fastify application. All requests go to a single handler, which validates the path and finds the route,
 * because registering a Fastify route for each of ours would take a fifth of the agent's startup time.
 *
 * The handler writes its responses directly (`reply.hijack`), because they must match Go's byte for byte (bodies,
 * header names, one write per small response), and Fastify's reply handling would only duplicate that work.
 *
 * Wait for the application's `ready()` before calling its `routing`. `server.ts` opens the listening sockets.
 */
export function createListener(options: HttpServerOptions, dispatcher: Dispatcher): FastifyInstance {
	const app = fastify({
		exposeHeadRoutes: false,
		schemaController: { compilersFactory: { buildValidator: noSchemas, buildSerializer: noSchemas } },
		frameworkErrors: (_error, request, reply) => {
			reply.hijack();
			// Fastify calls this for paths with invalid escapes. Our handler rejects them too, but with Consul's response.
			handleRequest(request.raw, reply.raw);
		},
		routerOptions: {
			// Skip Fastify's query parser, because `dispatch.ts` parses the query as Consul does.
			querystringParser: () => ({}),
			caseSensitive: true,
			ignoreTrailingSlash: false,
			maxParamLength: Number.MAX_SAFE_INTEGER,
		},
	});

	// Disable Fastify's body parsing. Each endpoint decides how to read its body, regardless of the content type that the
	// client claims, and `dispatch` reads it from the stream, up to a limit.
	app.removeAllContentTypeParsers();
	app.addContentTypeParser("*", (_request, _stream, done) => done(null));
	app.addHook("onRequest", (request, _reply, done) => {
		delete request.raw.headers["content-type"];
		done();
	});

	const { allowUnprintable = false } = options.config;
	const handlers = buildPathTable(options, dispatcher);
	const handleRequest = (request: IncomingMessage, response: ServerResponse): void => {
		const handle: PathHandler = (path, search, exchange) => {
			const handler = handlers.find(routedPath(exchange.url, path)) ?? sendUnknownPath;
			return handler(path, search, exchange);
		};

		checkPathAndHandle(new NodeExchange(request, response), handle, allowUnprintable)?.catch((error: unknown) => {
			logFailure(options, request.method ?? "", error);
			response.destroy();
		});
	};

	app.route({
		method: methods,
		url: "*",
		handler: (request, reply) => {
			reply.hijack();
			handleRequest(request.raw, reply.raw);
		},
	});
	// Called for all other methods.
	app.setNotFoundHandler((request, reply) => {
		reply.hijack();
		handleRequest(request.raw, reply.raw);
	});

	return app;
}

/** Builds the table of handlers by path, from the routes and their redirects. */
function buildPathTable(options: HttpServerOptions, dispatcher: Dispatcher): PathTable<PathHandler> {
	const handlers = createPathTable<PathHandler>();
	const allRoutes = createRoutes(options);
	const routePaths = new Set(allRoutes.map(({ path }) => path));

	for (const route of allRoutes) {
		handlers.add(route.path, (path, search, exchange) =>
			dispatch({ route, item: path.slice(route.path.length) }, { exchange, path, search }, dispatcher),
		);

		// As in Go's ServeMux, `/v1/kv` redirects to `/v1/kv/`, unless the path without the slash has a route itself.
		const withoutSlash = route.path.slice(0, -1);
		if (!route.path.endsWith("/") || withoutSlash === "" || routePaths.has(withoutSlash)) continue;

		// The UI's redirect is relative, so that it also works behind a reverse proxy that adds a prefix.
		const isRelative = route.path === options.ui?.contentPath && !options.config.compat;
		const location = isRelative ? `.${route.path.slice(withoutSlash.lastIndexOf("/"))}` : route.path;
		handlers.add(withoutSlash, redirectHandler(location, 307));
	}

	const uiPath = options.ui?.contentPath ?? "/";
	// Redirect `/` to the UI, again with a relative location. The entry for `/` matches all paths, so the handler must
	// return 404 for the others.
	if (uiPath !== "/") {
		const toUi = redirectHandler(options.config.compat ? uiPath : uiPath.slice(1), 301);
		handlers.add("/", (path, search, exchange) => (path === "/" ? toUi : sendUnknownPath)(path, search, exchange));
	}

	return handlers;
}

/** Replaces Fastify's schema compilers, which are slow to load. The routes have no schemas, so this is never called. */
const noSchemas = (): never => {
	throw new Error("the routes of the HTTP API have no schemas");
};

const sendUnknownPath: PathHandler = (path, _search, exchange) =>
	sendWithoutCommonHeaders(exchange, unknownPathReply(path));

/** Creates the state that routes need. Requests through node:http and on quick connections share it. */
export function createDispatcher(
	options: HttpServerOptions,
	openRequests: OpenRequests,
	ownCertificates: Context["ownCertificates"],
): Dispatcher {
	// The default ACL policy is the only common header that can change while the agent runs.
	let headers = commonHeaders(options);
	const currentHeaders = () => {
		const { defaultAclPolicy = "allow" } = options.config;
		// The policy is the value of the first header.
		if (headers[1] !== defaultAclPolicy) headers = commonHeaders(options);
		return headers;
	};
	const toolHeaders = options.consumers === undefined ? [] : ["X-Disco-Announce", "true"];

	return {
		options,
		context: createContext(options, ownCertificates),
		encoded: new Map(),
		openRequests,
		throttle: createResponseThrottle(),
		recentResponses: createRecentResponses(),
		headers: (isForTools) => (isForTools ? [...currentHeaders(), ...toolHeaders] : currentHeaders()),
		timers: createRequestTimers(options),
		restrictions: createRestrictions(options.config),
		crossSiteGuard: createCrossSiteGuard(options.config),
		readLimits: resolveReadLimits(options.config),
	};
}

/**
 * Returns a function that handles common requests to the busiest routes without Fastify. It looks the route up in a
 * short table and calls `dispatch`, just as the Fastify handler does. For all other requests, it returns false.
 */
export function createQuickDispatch(options: HttpServerOptions, dispatcher: Dispatcher): QuickRequestHandler {
	const findRoute = createQuickRouteFinder(quickRoutes(options), options.config.headerBytesMax);
	return (request, exchange, destroy) => {
		const { path, search, method } = request;
		const route = findRoute(request);
		if (route === undefined) return false;

		dispatch({ route, item: path.slice(route.path.length) }, { exchange, path, search }, dispatcher).catch(
			(error: unknown) => {
				logFailure(options, method, error);
				destroy();
			},
		);
		return true;
	};
}

/** Returns the routes whose common requests are handled without Fastify. */
export function quickRoutes(options: HttpServerOptions): readonly Route[] {
	return createRoutes(options).filter((route) => route.isQuick === true);
}

function logFailure({ logger }: HttpServerOptions, method: string, error: unknown): void {
	logger.error("request failed", { method, error: errorMessage(error) });
}

/**
 * Rejects paths with unprintable characters and redirects non-canonical paths to their canonical form. Passes all other
 * requests to `handle`.
 */
function checkPathAndHandle(exchange: Exchange, handle: PathHandler, allowUnprintable: boolean): Promise<void> | void {
	const { url } = exchange;
	const queryStart = url.indexOf("?");
	const search = queryStart < 0 ? "" : url.slice(queryStart + 1);

	const result = checkRequestPath(queryStart < 0 ? url : url.slice(0, queryStart), allowUnprintable);
	if (result.kind === "refused") {
		return sendWithoutCommonHeaders(exchange, result.why === "" ? empty(400) : plainText(400, result.why));
	}
	if (result.kind === "moved")
		return sendWithoutCommonHeaders(exchange, redirectReply(exchange, result.location, search, 307));
	return handle(result.path, search, exchange);
}

function redirectHandler(location: string, status: number): PathHandler {
	return (_path, search, exchange) =>
		sendWithoutCommonHeaders(exchange, redirectReply(exchange, location, search, status));
}

function commonHeaders({ config }: HttpServerOptions): readonly string[] {
	const headers = {
		"X-Consul-Default-Acl-Policy": config.defaultAclPolicy ?? "allow",
		Vary: "Accept-Encoding",
		...config.responseHeaders,
	};
	return Object.entries(headers).flat();
}

/**
 * Returns the timers for requests. There is one metric per route and method, named as in Consul:
 * `api.http{method="GET",path="v1_kv_"}`, in milliseconds.
 */
function createRequestTimers({ metrics }: HttpServerOptions): RequestTimers {
	if (metrics === undefined) return () => () => {};

	const timers = new WeakMap<Route, Map<string, (elapsedMs: number) => void>>();
	return (route, method) => {
		let routeTimers = timers.get(route);
		if (routeTimers === undefined) {
			routeTimers = new Map();
			timers.set(route, routeTimers);
		}

		const methodLabel = Object.hasOwn(route.methods, method) ? method : "other";
		let timer = routeTimers.get(methodLabel);
		if (timer === undefined) {
			timer = metrics.metrics.sampler("api.http", {
				method: methodLabel,
				path: route.path.slice(1).replaceAll("/", "_"),
			});
			routeTimers.set(methodLabel, timer);
		}

		return timer;
	};
}

function createContext(options: HttpServerOptions, ownCertificates: Context["ownCertificates"]): Context {
	return {
		config: options.config,
		endpoints: options.endpoints,
		local: options.local,
		pool: options.pool,
		self: options.self,
		reload: options.reload,
		cluster: options.cluster,
		ownCertificates,
		cachedRequests: new BoundedMap({ entriesMax: cachedRequestsMax }),
		consumers: options.consumers,
		logins: new ClientRates(options.clock),
		logger: options.logger,
		clock: options.clock,
	};
}

/** Redirects like Go's `http.Redirect`: the response to a GET or HEAD request contains a page with a link. */
function redirectReply({ method }: Exchange, path: string, search: string, status: number): Reply {
	const location = search === "" ? path : `${path}?${search}`;
	if (method !== "GET" && method !== "HEAD") return empty(status, { Location: location });

	const page = `<a href="${escapeHtml(location)}">${STATUS_CODES[status] ?? ""}</a>.\n\n`;
	return {
		status,
		headers: { Location: location },
		body: { kind: "bytes", bytes: new TextEncoder().encode(page), contentType: "text/html; charset=utf-8" },
	};
}

const htmlEscapes: Readonly<Record<string, string>> = {
	"&": "&amp;",
	"<": "&lt;",
	">": "&gt;",
	'"': "&#34;",
	"'": "&#39;",
};

function escapeHtml(text: string): string {
	return text.replaceAll(/[&<>"']/g, (character) => htmlEscapes[character] ?? character);
}

function unknownPathReply(path: string): Reply {
	return plainText(
		404,
		path.startsWith("/v1/")
			? "Invalid URL path: not a recognized HTTP API endpoint\n"
			: "Invalid URL path: if attempting to use the HTTP API, ensure the path starts with '/v1/'\n",
	);
}
