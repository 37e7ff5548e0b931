import { type Endpoints, openToAll } from "../../endpoints/index.ts";
import { type AskedServer, type AskedWorld, Client, KeyHistories, keyClient } from "./clients.ts";
import type { Guest, StartedServer } from "./guests.ts";
import { type FrontSabotage, HttpFront } from "./http-front.ts";

const folder = "/v1/kv/cached/";
const keys = ["cached/a", "cached/b"] as const;
const readerCount = 3;
/** Reads of the same URL in a row. Answers are remembered when their question is repeated. */
const readsMax = 8;
/** Number of connections with the same question. */
const togetherMax = 6;
const waitMs = 400;
const timeoutMs = 3_000;
/**
 * A leader that has lost the others answers reads in the default mode for half a second (its lease), and a front thread repeats answers for a quarter
 * of a second more.
 */
const outdatedMsMax = 750;

interface Fronted {
	readonly front: HttpFront;
	readonly store: StartedServer["store"];
	/** The highest index in answers to each URL, and the one before it. */
	readonly seen: Map<string, { readonly last: number; readonly former: number }>;
}

interface Question {
	readonly url: string;
	readonly isFront: boolean;
	/** Waits for a newer answer, if it is not 0. */
	readonly index: number;
}

/**
 * Reads keys through the HTTP API's caches, on the main thread and on a front thread. A repeated answer must be the one that the state would give,
 * to the byte, no client may see an older answer than another one before it, and a former leader must soon stop repeating what others have changed.
 */
export function cachedAnswersGuest(
	world: AskedWorld,
	sabotage: FrontSabotage = {},
): Guest & { readonly repeated: number } {
	return new CachedAnswers(world, sabotage);
}

class CachedAnswers implements Guest {
	readonly #world: AskedWorld;
	readonly #sabotage: FrontSabotage;
	readonly #fronts = new WeakMap<AskedServer, Fronted>();
	/** By URL: the highest index that any client has seen a while ago, and the newer ones. */
	readonly #seen = new Map<
		string,
		{ settled: number; readonly recent: { readonly atMs: number; readonly index: number }[] }
	>();
	/** Number of answers that came from a cache. */
	repeated = 0;

	constructor(world: AskedWorld, sabotage: FrontSabotage) {
		this.#world = world;
		this.#sabotage = sabotage;
	}

	readonly started = (parts: StartedServer & { readonly endpoints: Endpoints }): void => {
		const endpoints = openToAll(parts.endpoints);
		const front = new HttpFront(this.#world, { ...parts, endpoints, rights: undefined, sabotage: this.#sabotage });
		this.#fronts.set(parts.server, { front, store: parts.store, seen: new Map() });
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
			const fronted = server?.isUp === true ? this.#fronts.get(server) : undefined;
			if (server === undefined || fronted === undefined) continue;
			const key = world.pick(keys);
			const url = world.pick([`/v1/kv/${key}`, `/v1/kv/${key}`, `${folder}?recurse`, `${folder}?keys`]);
			if (world.chance(0.3)) {
				await this.#waitTogether(server, fronted, key);
				continue;
			}
			const isFront = world.chance(0.7);
			for (let count = world.between(1, readsMax); count > 0 && server.isUp; count--) {
				const { last = 0, former = 0 } = fronted.seen.get(url) ?? {};
				const index = world.chance(0.2) ? world.pick([last, former]) : 0;
				await this.#readOnce(server, fronted, { url, isFront, index });
				await world.sleep(world.between(1, 60));
			}
		}
	}

	/** Asks the same question on several connections while others already see newer answers. */
	async #waitTogether(server: AskedServer, fronted: Fronted, key: string): Promise<void> {
		const world = this.#world;
		const url = `/v1/kv/${key}`;
		const index = fronted.seen.get(url)?.former ?? 0;
		const answers: Promise<void>[] = [];
		for (let count = 0; count < togetherMax && server.isUp; count++) {
			await this.#readOnce(server, fronted, { url, isFront: false, index: 0 });
			answers.push(this.#readOnce(server, fronted, { url, isFront: true, index }));
			await world.sleep(world.between(1, 40));
		}
		await Promise.all(answers);
	}

	/** Checks that no client has seen a newer answer of any server long before this one. */
	#judgeAge(
		server: AskedServer,
		url: string,
		{ index, invokedMs }: { readonly index: number; readonly invokedMs: number },
	): void {
		const { clock, invariants } = this.#world;
		const seen = this.#seen.get(url) ?? { settled: 0, recent: [] };
		this.#seen.set(url, seen);
		while (seen.recent[0] !== undefined && seen.recent[0].atMs < invokedMs - outdatedMsMax)
			seen.settled = Math.max(seen.settled, seen.recent.shift()?.index ?? 0);
		if (index < seen.settled)
			invariants.broken(
				`cached answers: ${server.id} still answers ${url} with ${index} after others had ${seen.settled}`,
			);
		if (index > (seen.recent.at(-1)?.index ?? seen.settled)) seen.recent.push({ atMs: clock.monotonicMs(), index });
	}

	get #leader(): AskedServer | undefined {
		const { servers, invariants } = this.#world;
		return servers.find(({ id }) => id === invariants.lastLeader);
	}

	async #readOnce(
		server: AskedServer,
		{ front, store, seen }: Fronted,
		{ url, isFront, index }: Question,
	): Promise<void> {
		const world = this.#world;
		const { last: seenBefore } = seen.get(url) ?? { last: 0 };
		const invokedMs = world.clock.monotonicMs();
		const waits = index > 0;
		const query = `${url.includes("?") ? "&" : "?"}index=${index}&wait=${waitMs}ms`;
		const isSameLife = () => this.#fronts.get(server)?.front === front;
		const answer = isSameLife() ? await front.read(waits ? url + query : url, { timeoutMs, isFront }) : undefined;
		if (answer === undefined || !isSameLife() || (answer.status !== 200 && answer.status !== 404)) return;
		if (answer.index < seenBefore)
			world.invariants.broken(
				`cached answers: ${server.id} went back from ${seenBefore} to ${answer.index} for ${url}`,
			);
		const { last } = seen.get(url) ?? { last: 0 };
		if (answer.index > last) seen.set(url, { last: answer.index, former: last });
		const isFromLeader = world.invariants.lastLeader === server.id;
		// The main thread of a former leader may answer from its old state for longer, if it was stalled.
		if (isFromLeader || (isFront && answer.isRepeated)) this.#judgeAge(server, url, { index: answer.index, invokedMs });
		if (!answer.isRepeated) return;
		this.repeated++;
		const { changes } = store;
		const state = await front.readState(url);
		if (store.changes !== changes || !server.isUp) return;
		if (state?.head !== answer.head || state.body !== answer.body)
			world.invariants.broken(`cached answers: ${server.id} repeated an old answer to ${url}`);
	}
}
