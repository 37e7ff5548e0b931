import { type Endpoints, openToAll } from "../../endpoints/index.ts";
import { Client, type ClientWorld, KeyHistories, runKeyClient, type TargetServer } from "./clients.ts";
import { type CacheSabotage, HttpApi } from "./http-api.ts";
import type { StartedServer, Workload } from "./workloads.ts";

const dir = "/v1/kv/cached/";
const keys = ["cached/a", "cached/b"] as const;
const readerCount = 3;
/**
 * Maximum number of consecutive reads of one URL. Reads are repeated because a response is cached only when its request
 * is seen again.
 */
const readsMax = 8;
/** Number of connections that send the same blocking query. */
const concurrentQueriesMax = 6;
const waitMs = 400;
const timeoutMs = 3_000;
/**
 * Maximum time for which a leader may serve outdated data. A leader that has lost contact with its followers keeps
 * serving default-mode reads for the 500 ms of its lease; the rest is a safety margin.
 */
const staleMsMax = 750;

interface ServerApi {
	readonly api: HttpApi;
	readonly store: StartedServer["store"];
	/** The highest index seen in the responses for each URL, and the one before it. */
	readonly seen: Map<string, { readonly last: number; readonly previous: number }>;
}

interface ReadRequest {
	readonly url: string;
	/** If not 0, the request blocks until the result is newer than this index. */
	readonly index: number;
}

/**
 * Creates a workload that reads keys through the HTTP API's response cache, and checks three things:
 *
 * - A cached response is byte for byte what the state would return.
 * - A server never returns an older response after it has returned a newer one.
 * - A deposed leader soon stops serving cached data that has since changed.
 */
export function cachedResponsesWorkload(
	world: ClientWorld,
	sabotage: CacheSabotage = {},
): Workload & { readonly cacheHits: number } {
	return new CachedResponsesWorkload(world, sabotage);
}

class CachedResponsesWorkload implements Workload {
	readonly #world: ClientWorld;
	readonly #sabotage: CacheSabotage;
	readonly #serverApis = new WeakMap<TargetServer, ServerApi>();
	/** For each URL, the time and index of each leader's response that had a higher index than all earlier ones. */
	readonly #newestResponses = new Map<string, { readonly atMs: number; readonly index: number }[]>();
	/** Number of responses that came from a cache. */
	cacheHits = 0;

	constructor(world: ClientWorld, sabotage: CacheSabotage) {
		this.#world = world;
		this.#sabotage = sabotage;
	}

	readonly onServerStarted = (startedServer: StartedServer & { readonly endpoints: Endpoints }): void => {
		const endpoints = openToAll(startedServer.endpoints);
		const api = new HttpApi(this.#world, {
			...startedServer,
			endpoints,
			permissions: undefined,
			sabotage: this.#sabotage,
		});
		this.#serverApis.set(startedServer.server, { api, store: startedServer.store, seen: new Map() });
	};

	readonly work = async (shouldStop: () => boolean): Promise<void> => {
		const histories = new KeyHistories();
		const writers = ["e1", "e2"].map((name) =>
			runKeyClient(new Client(this.#world, name), histories, keys, shouldStop),
		);
		const readers = Array.from({ length: readerCount }, () => this.#runReader(shouldStop));
		await Promise.all([...writers, ...readers]);
	};

	async #runReader(shouldStop: () => boolean): Promise<void> {
		const world = this.#world;
		while (!shouldStop()) {
			await world.sleep(world.between(50, 400));

			const server = world.chance(0.4) ? this.#leader : world.pick(world.servers);
			const serverApi = server?.isUp === true ? this.#serverApis.get(server) : undefined;
			if (server === undefined || serverApi === undefined) continue;

			const key = world.pick(keys);
			const url = world.pick([`/v1/kv/${key}`, `/v1/kv/${key}`, `${dir}?recurse`, `${dir}?keys`]);
			if (world.chance(0.3)) {
				await this.#sendSharedQueries(server, serverApi, key);
				continue;
			}

			for (let count = world.between(1, readsMax); count > 0 && server.isUp; count--) {
				const { last = 0, previous = 0 } = serverApi.seen.get(url) ?? {};
				const index = world.chance(0.2) ? world.pick([last, previous]) : 0;
				await this.#readOnce(server, serverApi, { url, index });
				await world.sleep(world.between(1, 60));
			}
		}
	}

	/**
	 * Sends the same blocking query on several connections, interleaved with plain reads, which may already see newer
	 * data.
	 */
	async #sendSharedQueries(server: TargetServer, serverApi: ServerApi, key: string): Promise<void> {
		const world = this.#world;
		const url = `/v1/kv/${key}`;
		const index = serverApi.seen.get(url)?.previous ?? 0;

		const responses: Promise<void>[] = [];
		for (let count = 0; count < concurrentQueriesMax && server.isUp; count++) {
			await this.#readOnce(server, serverApi, { url, index: 0 });
			responses.push(this.#readOnce(server, serverApi, { url, index }));
			await world.sleep(world.between(1, 40));
		}

		await Promise.all(responses);
	}

	/**
	 * Checks that a response is at least as new as any that a leader returned more than `staleMsMax` before the request
	 * was sent.
	 */
	#checkStaleness(
		server: TargetServer,
		url: string,
		{ index, invokedMs }: { readonly index: number; readonly invokedMs: number },
	): void {
		const { clock, invariants } = this.#world;
		const seen = this.#newestResponses.get(url) ?? [];
		this.#newestResponses.set(url, seen);

		const indexMin = seen.findLast(({ atMs }) => atMs < invokedMs - staleMsMax)?.index ?? 0;
		if (index < indexMin)
			invariants.reportViolation(
				`cached responses: ${server.id} returned index ${index} for ${url} after clients had seen ${indexMin}`,
			);

		if (index > (seen.at(-1)?.index ?? 0)) seen.push({ atMs: clock.monotonicMs(), index });
	}

	get #leader(): TargetServer | undefined {
		const { servers, invariants } = this.#world;
		return servers.find(({ id }) => id === invariants.lastLeader);
	}

	async #readOnce(server: TargetServer, { api, store, seen }: ServerApi, { url, index }: ReadRequest): Promise<void> {
		const world = this.#world;
		const { last: seenBefore } = seen.get(url) ?? { last: 0 };
		const invokedMs = world.clock.monotonicMs();

		const isBlocking = index > 0;
		const query = `${url.includes("?") ? "&" : "?"}index=${index}&wait=${waitMs}ms`;
		const isSameBoot = () => this.#serverApis.get(server)?.api === api;
		const response = isSameBoot() ? await api.read(isBlocking ? url + query : url, timeoutMs) : undefined;
		if (response === undefined || !isSameBoot()) return;
		if (response.status !== 200 && response.status !== 404) return;

		if (response.index < seenBefore)
			world.invariants.reportViolation(
				`cached responses: ${server.id} went back from ${seenBefore} to ${response.index} for ${url}`,
			);
		const { last } = seen.get(url) ?? { last: 0 };
		if (response.index > last) seen.set(url, { last: response.index, previous: last });

		const isFromLeader = world.invariants.lastLeader === server.id;
		// Check only the latest leader, because a deposed leader that was stalled may serve stale data for longer.
		if (isFromLeader) this.#checkStaleness(server, url, { index: response.index, invokedMs });

		if (!response.isCached) return;
		this.cacheHits++;

		// Compare the cached response with an uncached one, unless the state changes in the meantime.
		const { changes } = store;
		const state = await api.readState(url);
		if (store.changes !== changes || !server.isUp) return;
		if (state?.head !== response.head || state.body !== response.body)
			world.invariants.reportViolation(`cached responses: ${server.id} served a stale response for ${url}`);
	}
}
