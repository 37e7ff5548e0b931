import type { Random } from "../../../lib/env/index.ts";
import { between } from "../../../lib/env/testing/index.ts";
import { Expectation } from "./expectation.ts";
import type { Load } from "./load.ts";
import { Worker } from "./worker.ts";

/** A store with a fixed number of slots whose items (keys, services or containers) are written and removed. */
export interface Store {
	readonly name: string;
	readonly put: (slot: string, version: number) => Promise<unknown>;
	readonly remove: (slot: string) => Promise<unknown>;
	/** Returns the version of each slot. */
	readonly list: () => Promise<ReadonlyMap<string, number>>;
}

const removedShare = 0.2;

/** Continuously writes and removes items. Their number does not grow, so memory and disk usage must not grow either. */
export class Slots implements Load {
	readonly name: string;
	readonly #store: Store;
	readonly #expected = new Expectation();
	readonly #worker: Worker;

	constructor(store: Store, random: Random, { count, pauseMs }: { readonly count: number; readonly pauseMs: number }) {
		this.name = store.name;
		this.#store = store;
		let version = 0;
		this.#worker = new Worker(pauseMs, async () => {
			const slot = `n${between(random, 1, count)}`;
			const isRemoved = random.next() < removedShare;
			const next = isRemoved ? 0 : ++version;
			this.#expected.begin(slot, next);
			await (isRemoved ? store.remove(slot) : store.put(slot, next));
			this.#expected.acknowledge(slot, next);
		});
	}

	stop(): Promise<void> {
		return this.#worker.stop();
	}

	async wrong(): Promise<readonly string[]> {
		return this.#expected.wrong(await this.#store.list());
	}

	get resultCount(): number {
		return this.#worker.doneCount;
	}

	toString(): string {
		return `${this.#worker.doneCount} changes acknowledged, ${this.#worker.failedCount} failed`;
	}
}
