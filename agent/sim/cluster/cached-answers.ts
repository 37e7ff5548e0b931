import { type Endpoints, openToAll } from "../../endpoints/index.ts";
import { type AskedServer, type AskedWorld, Client, KeyHistories, keyClient } from "./clients.ts";
import type { Guest, StartedServer } from "./guests.ts";
import { type CacheSabotage, HttpApi } from "./http-api.ts";

const dir = "/v1/kv/cached/";
const keys = ["cached/a", "cached/b"] as const;
const readerCount = 3;
/** Reads of the same URL in a row. Answers are cached when their question is repeated. */
const readsMax = 8;
/** Number of connections with the same question. */
const togetherMax = 6;
const waitMs = 400;
const timeoutMs = 3_000;
/** A leader that has lost the others answers reads in the default mode for half a second (its lease). The rest is a margin. */
const outdatedMsMax = 750;

interface Served {
	readonly api: HttpApi;
	readonly store: StartedServer["store"];
	/** The highest index in answers to each URL, and the one before it. */
	readonly seen: Map<string, { readonly last: number; readonly previous: number }>;
}

interface Question {
	readonly url: string;
	/** Waits for a newer answer, if it is not 0. */
	readonly index: number;
}

/**
 * Reads keys through the HTTP API's cache. A repeated answer must be the one that the state would give,
 * to the byte, no client may see an older answer than another one before it, and a former leader must soon stop repeating what others have changed.
 */
export function cachedResponsesGuest(
	world: AskedWorld,
	sabotage: CacheSabotage = {},
): Guest & { readonly repeated: number } {
	return new CachedResponses(world, sabotage);
}

class CachedResponses implements Guest {
	readonly #world: AskedWorld;
	readonly #sabotage: CacheSabotage;
	readonly #served = new WeakMap<AskedServer, Served>();
	/** By URL: the answers that had a higher index than all before them. */
	readonly #seen = new Map<string, { readonly atMs: number; readonly index: number }[]>();
	/** Number of answers that came from a cache. */
	repeated = 0;

	constructor(world: AskedWorld, sabotage: CacheSabotage) {
		this.#world = world;
		this.#sabotage = sabotage;
	}

	readonly started = (parts: StartedServer & { readonly endpoints: Endpoints }): void => {
		const endpoints = openToAll(parts.endpoints);
		const api = new HttpApi(this.#world, { ...parts, endpoints, permissions: undefined, sabotage: this.#sabotage });
		this.#served.set(parts.server, { api, store: parts.store, seen: new Map() });
	};

	readonly work = async (ends: () => boolean): Promise<void> => {
		const histories = new KeyHistories();
		const writers = ["e1", "e2"].map((name) => keyClient(new Client(this.#world, name), histories, keys, ends));
		const readers = Array.from({ length: readerCount }, () => this.#read(ends));
		await Promise.all([...writers, ...readers]);
	};

	async #read(ends: () => boolean): Promise<void> {
		const world = this.#world;
		while (!ends()) {
			await world.sleep(world.between(50, 400));
			const server = world.chance(0.4) ? this.#leader : world.pick(world.servers);
			const served = server?.isUp === true ? this.#served.get(server) : undefined;
			if (server === undefined || served === undefined) continue;
			const key = world.pick(keys);
			const url = world.pick([`/v1/kv/${key}`, `/v1/kv/${key}`, `${dir}?recurse`, `${dir}?keys`]);
			if (world.chance(0.3)) {
				await this.#waitTogether(server, served, key);
				continue;
			}
			for (let count = world.between(1, readsMax); count > 0 && server.isUp; count--) {
				const { last = 0, previous = 0 } = served.seen.get(url) ?? {};
				const index = world.chance(0.2) ? world.pick([last, previous]) : 0;
				await this.#readOnce(server, served, { url, index });
				await world.sleep(world.between(1, 60));
			}
		}
	}

	/** Asks the same question on several connections while others already see newer answers. */
	async #waitTogether(server: AskedServer, served: Served, key: string): Promise<void> {
		const world = this.#world;
		const url = `/v1/kv/${key}`;
		const index = served.seen.get(url)?.previous ?? 0;
		const responses: Promise<void>[] = [];
		for (let count = 0; count < togetherMax && server.isUp; count++) {
			await this.#readOnce(server, served, { url, index: 0 });
			responses.push(this.#readOnce(server, served, { url, index }));
			await world.sleep(world.between(1, 40));
		}
		await Promise.all(responses);
	}

	/** Checks that no client has seen a newer answer of any server long before this one was requested. */
	#judgeAge(
		server: AskedServer,
		url: string,
		{ index, invokedMs }: { readonly index: number; readonly invokedMs: number },
	): void {
		const { clock, invariants } = this.#world;
		const seen = this.#seen.get(url) ?? [];
		this.#seen.set(url, seen);
		const settled = seen.findLast(({ atMs }) => atMs < invokedMs - outdatedMsMax)?.index ?? 0;
		if (index < settled)
			invariants.broken(`cached answers: ${server.id} still answers ${url} with ${index} after others had ${settled}`);
		if (index > (seen.at(-1)?.index ?? 0)) seen.push({ atMs: clock.monotonicMs(), index });
	}

	get #leader(): AskedServer | undefined {
		const { servers, invariants } = this.#world;
		return servers.find(({ id }) => id === invariants.lastLeader);
	}

	async #readOnce(server: AskedServer, { api, store, seen }: Served, { url, index }: Question): Promise<void> {
		const world = this.#world;
		const { last: seenBefore } = seen.get(url) ?? { last: 0 };
		const invokedMs = world.clock.monotonicMs();
		const waits = index > 0;
		const query = `${url.includes("?") ? "&" : "?"}index=${index}&wait=${waitMs}ms`;
		const isSameLife = () => this.#served.get(server)?.api === api;
		const response = isSameLife() ? await api.read(waits ? url + query : url, timeoutMs) : undefined;
		if (response === undefined || !isSameLife() || (response.status !== 200 && response.status !== 404)) return;
		if (response.index < seenBefore)
			world.invariants.broken(
				`cached answers: ${server.id} went back from ${seenBefore} to ${response.index} for ${url}`,
			);
		const { last } = seen.get(url) ?? { last: 0 };
		if (response.index > last) seen.set(url, { last: response.index, previous: last });
		const isFromLeader = world.invariants.lastLeader === server.id;
		// A former leader may answer from its old state for longer, if it was stalled.
		if (isFromLeader) this.#judgeAge(server, url, { index: response.index, invokedMs });
		if (!response.isRepeated) return;
		this.repeated++;
		const { changes } = store;
		const state = await api.readState(url);
		if (store.changes !== changes || !server.isUp) return;
		if (state?.head !== response.head || state.body !== response.body)
			world.invariants.broken(`cached answers: ${server.id} repeated an old answer to ${url}`);
	}
}
