import type { Client } from "../../client/index.ts";
import { writePauseMs } from "./load.ts";

/** How many times a failed write is retried, as a program would if the outcome is unknown. */
const retriesMax = 3;

/** Writers whose writes must all eventually succeed. */
export class PatientWriters {
	count = 0;
	againCount = 0;
	longestMs = 0;
	#over = false;
	readonly #prefix: string;
	readonly #client: Client;
	readonly #pauseMs: number;
	readonly #done: Promise<unknown>;

	/** Each writer waits for `pauseMs` after each write. */
	constructor(prefix: string, client: Client, writers: number, pauseMs = writePauseMs) {
		this.#prefix = prefix;
		this.#client = client;
		this.#pauseMs = pauseMs;
		this.#done = Promise.all(Array.from({ length: writers }, (_, id) => this.#writeUntilOver(id)));
		this.#done.catch(() => undefined);
	}

	/** Fails with the first write that did not succeed after all attempts. */
	async stop(): Promise<void> {
		this.#over = true;
		await this.#done;
	}

	toString(): string {
		return `${this.count} writes, none failed, ${this.againCount} made again; the longest took ${Math.round(this.longestMs)} ms`;
	}

	async #writeUntilOver(id: number): Promise<void> {
		for (let each = 0; !this.#over; each++) {
			const begunMs = performance.now();
			await this.#put(`${this.#prefix}${id}/${each}`, retriesMax);
			this.longestMs = Math.max(this.longestMs, performance.now() - begunMs);
			this.count++;
			if (this.#pauseMs > 0) await new Promise((resolve) => setTimeout(resolve, this.#pauseMs));
		}
	}

	async #put(key: string, againLeft: number): Promise<void> {
		try {
			await this.#client.kv.put(key, "v");
		} catch (error) {
			if (againLeft === 0) throw error;
			this.againCount++;
			await this.#put(key, againLeft - 1);
		}
	}
}
