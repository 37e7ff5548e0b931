import { BoundedMap } from "../../../lib/collections/bounded-map.ts";
import { ClientRates } from "../../util/client-rates.ts";
import type { HttpServerOptions } from "../handler/options.ts";
import { resolveReadLimits } from "../handler/read-options.ts";
import { createRestrictions } from "../handler/restrictions.ts";
import type { Context, Route } from "../handler/route.ts";
import { createRecentResponses } from "../wire/recent-responses.ts";
import { createResponseThrottle } from "../wire/response-throttle.ts";
import { createCrossSiteGuard } from "./cross-site-guard.ts";
import type { Dispatcher, RequestTimers } from "./dispatch.ts";
import type { OpenRequests } from "./open-requests.ts";

/** Maximum number of `?cached` requests that are remembered for the `X-Cache` header. */
const cachedRequestsMax = 10_000;

/** Creates the state that routes need. */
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
	const toolHeaders = options.toolLog === undefined ? [] : ["X-Disco-Announce", "true"];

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
		toolLog: options.toolLog,
		logins: new ClientRates(options.clock),
		logger: options.logger,
		clock: options.clock,
	};
}
