import { silentLogger } from "../../../lib/log/index.ts";
import type { GuardedEndpoints } from "../../endpoints/index.ts";
import { createReadCache, type QuickRequestHandler, type ReadCache, Versions } from "../../http/cache/index.ts";
import type { CacheOptions, HttpServerOptions } from "../../http/handler/options.ts";
import { QuickConnection, type QuickDependencies } from "../../http/quick/quick-connection.ts";
import { createDispatcher, createQuickDispatch } from "../../http/server/listener.ts";
import { createOpenRequests } from "../../http/server/open-requests.ts";
import type { ServerPermissions } from "../../security/authorization/guard/found-permissions.ts";
import type { ClientWorld } from "./clients.ts";
import { type HttpResponse, SimulatedSocket } from "./simulated-socket.ts";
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

/**
 * Callbacks that simulated connections do not need, because they are never handed over to node:http, and are never
 * throttled.
 */
const connectionStubs: Omit<QuickDependencies, "tryHandle"> = {
	handOver: () => undefined,
	onClosed: () => undefined,
	headEnd: SimulatedSocket.headEnd,
	afterCooldown: () => undefined,
};

interface HttpApiDependencies extends StartedServer {
	readonly endpoints: GuardedEndpoints;
	readonly permissions: ServerPermissions | undefined;
	readonly sabotage: CacheSabotage;
}

/** The HTTP API of a simulated server. It uses the agent's real cache; only the sockets are simulated. */
export class HttpApi {
	readonly #world: ClientWorld;
	readonly #take: QuickRequestHandler;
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
		this.#take = createQuickDispatch(options, { ...createSimulatedDispatcher(options), throttle: { next } });

		this.#cache = createReadCache({
			tryHandle: this.#take,
			versions,
			mayShare: options.cache.mayServeReads,
			findDurationRecorder: () => () => undefined,
			waitLimits: waits,
			clock,
			random: () => world.random.next(),
		});
	}

	/** Reads through the cache. Returns undefined if the server does not respond in time. */
	async read(url: string, timeoutMs: number): Promise<ApiResponse | undefined> {
		let isCached = false;
		const socket = new SimulatedSocket();
		new QuickConnection(socket.socket, {
			...connectionStubs,
			tryHandle: this.#cache.tryHandle,
			tryReplay: (question, connection) => {
				isCached = this.#cache.tryReplay?.(question, connection) === true;
				return isCached;
			},
		});

		const response = await new Promise<HttpResponse | undefined>((resolve) => {
			const timer = this.#world.clock.after(timeoutMs, () => {
				socket.onResponse = undefined;
				socket.emit("close");
				resolve(undefined);
			});
			socket.onResponse = (received) => {
				timer.cancel();
				resolve(received);
			};
			socket.request(url, "");
		});

		return response && { ...response, isCached };
	}

	/** Reads directly from the state, bypassing the cache. */
	readState(url: string): Promise<HttpResponse | undefined> {
		const socket = new SimulatedSocket();
		new QuickConnection(socket.socket, { ...connectionStubs, tryHandle: this.#take });
		return new Promise((resolve) => {
			socket.onResponse = resolve;
			socket.request(url, "");
		});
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

function createSimulatedDispatcher(options: HttpServerOptions): ReturnType<typeof createDispatcher> {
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
