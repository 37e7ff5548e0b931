import { assert } from "../../../lib/errors.ts";
import { silentLogger } from "../../../lib/log/index.ts";
import type { GuardedEndpoints } from "../../endpoints/index.ts";
import { createReadCache, type ReadCache, Versions } from "../../http/cache/index.ts";
import type { CacheOptions, HttpServerOptions } from "../../http/handler/options.ts";
import type { Route } from "../../http/handler/route.ts";
import { createRoutes } from "../../http/routes/routes.ts";
import { createDispatcher } from "../../http/server/create-dispatcher.ts";
import { type Dispatcher, dispatch } from "../../http/server/dispatch.ts";
import { createOpenRequests } from "../../http/server/open-requests.ts";
import type { ClientRequest } from "../../http/wire/exchange.ts";
import type { ServerPermissions } from "../../security/authorization/guard/found-permissions.ts";
import type { ClientWorld } from "./clients.ts";
import { type HttpResponse, SimulatedRequest } from "./simulated-request.ts";
import type { StartedServer } from "./workloads.ts";

/** Bugs that a test can plant in the caches, to check that the simulation finds them. */
export interface CacheSabotage {
	/** Replaces the change counter by which the cache decides whether a response may be outdated. */
	readonly versions?: Partial<Pick<Versions, "changeCount">>;
	/** Delay before a change invalidates the responses that depend on it. */
	readonly invalidationDelayMs?: number;
}

/** A response, and whether it came from the cache instead of the server's state. */
interface ApiResponse extends HttpResponse {
	readonly isCached: boolean;
}

/**
 * Maximum delay before the response to a blocking query is sent. For each response, the server is randomly treated as
 * idle or busy.
 */
const sendDelayMsMax = { idle: 2, busy: 200 };
const waits = { waitDefaultMs: 300_000, waitMaxMs: 600_000 };

interface HttpApiDependencies extends StartedServer {
	readonly endpoints: GuardedEndpoints;
	readonly permissions: ServerPermissions | undefined;
	readonly sabotage: CacheSabotage;
}

/** The HTTP API of a simulated server. It uses the agent's real cache; only the sockets are simulated. */
export class HttpApi {
	readonly #world: ClientWorld;
	readonly #dispatcher: Dispatcher;
	readonly #routes: readonly Route[];
	readonly #cache: ReadCache;

	constructor(world: ClientWorld, deps: HttpApiDependencies) {
		this.#world = world;
		const { clock, sabotage } = deps;
		const versions = Object.assign(new Versions(sabotagedStore(deps)), sabotage.versions);
		const options = buildServerOptions(deps);
		options.cache.onLeadership(() => versions.startNewEpoch());

		// The real scheduler for responses (`Turns`) uses the event loop, so replace it with a random delay on the
		// simulated clock.
		const next = () =>
			new Promise<void>((resolve) => {
				clock.after(world.between(0, world.chance(0.5) ? sendDelayMsMax.busy : sendDelayMsMax.idle), resolve);
			});
		this.#dispatcher = { ...createSimulatedDispatcher(options), throttle: { next } };
		this.#routes = createRoutes(options).filter(({ isCacheable }) => isCacheable);

		this.#cache = createReadCache({
			handle: (request) => dispatch(request, this.#dispatcher),
			versions,
			mayShare: options.cache.mayServeReads,
			recordDuration: () => undefined,
			waitLimits: waits,
			clock,
			random: () => world.random.next(),
		});
	}

	/** Reads through the cache. Returns undefined if the server does not respond in time. */
	async read(url: string, timeoutMs: number): Promise<ApiResponse | undefined> {
		let isCached = false;
		const response = await new Promise<HttpResponse | undefined>((resolve) => {
			const timer = this.#world.clock.after(timeoutMs, () => simulated.destroy());
			let isServing = true;
			const simulated = new SimulatedRequest(url, (received) => {
				// Only a cached response is sent before `tryServe` returns.
				isCached = isServing;
				timer.cancel();
				resolve(received);
			});

			const request = this.#route(simulated);
			const isServed = this.#cache.tryServe(request);
			isServing = false;
			if (!isServed) void dispatch(request, this.#dispatcher);
		});

		return response && { ...response, isCached };
	}

	/** Reads directly from the state, bypassing the cache. */
	readState(url: string): Promise<HttpResponse | undefined> {
		return new Promise((resolve) => {
			void dispatch(this.#route(new SimulatedRequest(url, resolve)), this.#dispatcher);
		});
	}

	#route({ exchange }: SimulatedRequest): ClientRequest {
		const [path = "", search = ""] = exchange.url.split("?");
		const route = this.#routes.find((each) =>
			each.path.endsWith("/") ? path.startsWith(each.path) : path === each.path,
		);
		assert(route !== undefined, "the simulation must read only from cacheable routes");
		return { exchange, route, path, search };
	}
}

/** Returns the store, or a wrapper that reports its changes late if that bug is planted. */
function sabotagedStore({
	store,
	clock,
	sabotage: { invalidationDelayMs },
}: HttpApiDependencies): CacheOptions["store"] {
	if (invalidationDelayMs === undefined) return store;
	return {
		get changes() {
			return store.changes;
		},
		listen: (listener) =>
			store.listen((...change) => void clock.after(invalidationDelayMs, () => listener?.(...change))),
	};
}

type OptionsWithCache = HttpServerOptions & { readonly cache: CacheOptions };

function createSimulatedDispatcher(options: HttpServerOptions): Dispatcher {
	return createDispatcher(options, createOpenRequests(), () => ({ rpc: undefined, https: undefined }));
}

function buildServerOptions({
	endpoints,
	permissions,
	store,
	clock,
	leadership,
	log,
	server,
}: HttpApiDependencies): OptionsWithCache {
	return {
		config: { listen: [], nodeName: server.id, datacenter: "dc1", pretty: false, scriptChecks: false, compat: false },
		endpoints,
		permissions,
		// Requests for the agent itself are not simulated.
		local: {} as HttpServerOptions["local"],
		self: () => ({}),
		reload: async () => undefined,
		leave: async () => undefined,
		cache: {
			store,
			mayServeReads: () => log.state().knownLeader && log.state().isLeaseOver !== true && leadership.isLeader(),
			onLeadership: (changed) => leadership.observe(changed),
			hasLastingPermissions: (token) => permissions === undefined || neverExpires(permissions, token),
		},
		logger: silentLogger,
		clock,
	};
}

/**
 * Returns whether the token's permissions are known locally and never expire. Only then may its responses be cached.
 */
function neverExpires(permissions: ServerPermissions, token: string): boolean {
	try {
		const found = permissions.getPermissions(token);
		return !(found instanceof Promise) && found.expiresMs === Number.POSITIVE_INFINITY;
	} catch {
		return false;
	}
}
