import { setMaxListeners } from "node:events";
import { type Change, type KvPair, kvText, type ServiceEntry } from "../../../client/index.ts";
import type { SoakAgent } from "../world.ts";
import type { Load } from "./load.ts";
import { Worker } from "./worker.ts";

type Changes = AsyncGenerator<Change<unknown>, void, undefined>;

/** A program that watches data through an agent and must eventually have the latest state. */
interface Follower {
	readonly name: string;
	readonly follow: (signal: AbortSignal) => Changes;
	/** Reads the newest state. */
	readonly read: () => Promise<unknown>;
	/** Extracts the part of the value that is compared. */
	readonly essence: (value: never) => string;
}

const keysOf = (pairs: readonly KvPair[]) => pairs.map((pair) => `${pair.Key}=${kvText(pair)}`).join(" ");
const instancesOf = (entries: readonly ServiceEntry[]) =>
	entries
		.map(({ Node, Service }) => `${Node.Node} ${Service.ID} ${Service.Meta?.["version"]}`)
		.sort()
		.join(" ");

/**
 * Programs that watch keys and services through each agent. Whatever happens in between, they must see the last change.
 */
export class Followers implements Load {
	readonly name = "followers";
	readonly #ending = new AbortController();
	readonly #seen = new Map<Follower, unknown>();
	readonly #ends: Promise<void>[];
	#changes = 0;

	constructor(agents: readonly SoakAgent[], prefix: string, service: string) {
		const retry = { onError: () => "retry" as const, backoff: { maxMs: 2_000 } };
		const followers = agents.flatMap(({ name, client }): readonly Follower[] => [
			{
				name: `keys through ${name}`,
				follow: (signal) => client.changes.keys(prefix, { signal, ...retry }),
				read: async () => (await client.kv.list(prefix, { consistency: "consistent" })).value,
				essence: keysOf,
			},
			{
				name: `instances through ${name}`,
				follow: (signal) => client.changes.service(service, { signal, ...retry }),
				read: async () => (await client.health.service(service, { consistency: "consistent" })).value,
				essence: instancesOf,
			},
		]);
		this.#ends = followers.map((follower) => this.#follow(follower));
	}

	/** The followers keep running, because the last changes must still reach them. */
	async stop(): Promise<void> {}

	async wrong(): Promise<readonly string[]> {
		const all = await Promise.all(
			[...this.#seen].map(async ([{ name, read, essence }, seen]) => {
				const [last, newest] = [essence(seen as never), essence((await read()) as never)];
				return last === newest ? [] : [`${name}: the last change was ${last}, but the state is ${newest}`];
			}),
		);
		return all.flat();
	}

	async close(): Promise<void> {
		this.#ending.abort();
		await Promise.all(this.#ends);
	}

	get resultCount(): number {
		return this.#changes;
	}

	toString(): string {
		return `${this.#seen.size} programs saw ${this.#changes} changes`;
	}

	async #follow(follower: Follower): Promise<void> {
		this.#seen.set(follower, []);
		for await (const { value } of follower.follow(this.#ending.signal)) {
			this.#seen.set(follower, value);
			this.#changes++;
		}
	}
}

/** Blocking queries for keys that never change. They must not leave anything behind in the agents. */
export class Waiters implements Load {
	readonly name = "blocking queries";
	readonly #workers: readonly Worker[];
	readonly #ending = new AbortController();

	constructor(agents: readonly SoakAgent[], countPerAgent: number, waitMs: number) {
		// Every query listens to this signal.
		setMaxListeners(0, this.#ending.signal);
		this.#workers = agents.flatMap(({ name, client }) =>
			Array.from({ length: countPerAgent }, (_, at) => {
				const key = `never/${name}/${at}`;
				let index = 0;
				return new Worker(1_000, async () => {
					const response = await client.kv.get(key, { index, waitMs, signal: this.#ending.signal });
					index = response.index;
					// Create the key, because a query for a missing key also wakes up on unrelated changes.
					if (response.value === undefined) await client.kv.put(key, "");
				});
			}),
		);
	}

	async stop(): Promise<void> {
		this.#ending.abort();
		await Promise.all(this.#workers.map((worker) => worker.stop()));
	}

	async wrong(): Promise<readonly string[]> {
		return [];
	}

	get resultCount(): number {
		return this.#workers.reduce((sum, { doneCount }) => sum + doneCount, 0);
	}

	toString(): string {
		const failed = this.#workers.reduce((sum, { failedCount }) => sum + failedCount, 0);
		return `${this.resultCount} answered, ${failed} failed`;
	}
}
