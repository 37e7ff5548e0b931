import { DiscoError } from "../../lib/errors.ts";
import type { ClusterAgent } from "./cluster.ts";

/**
 * A key with an increasing number. All agents read it with `?consistent`, and no read may return an older value than an
 * earlier read.
 */
export class Register {
	/** Reads that returned less than a number that was read or acknowledged before the request. */
	readonly stale: string[] = [];
	readsCount = 0;
	/** The highest number that was acknowledged or read. */
	#known = 0;
	#next = 1;
	#over = false;
	readonly #key: string;
	readonly #done: Promise<unknown>;

	constructor(key: string, agents: readonly ClusterAgent[]) {
		this.#key = key;
		this.#done = Promise.all([this.#writeUntilOver(agents), ...agents.map((agent) => this.#readUntilOver(agent))]);
		this.#done.catch(() => undefined);
	}

	async stop(): Promise<void> {
		this.#over = true;
		await this.#done;
	}

	/**
	 * Increments the number with check-and-set, so that a write with an unknown outcome can only take effect before the
	 * next write.
	 */
	async #writeUntilOver(agents: readonly ClusterAgent[]): Promise<void> {
		for (let at = 0; !this.#over; at++) {
			const { client } = agents[at % agents.length] as ClusterAgent;
			await tryAndPause(async () => {
				const { value } = await client.kv.get(this.#key, { consistency: "consistent" });
				const number = this.#next++;
				if (await client.kv.put(this.#key, `${number}`, { cas: value?.ModifyIndex ?? 0 })) this.#learn(number);
			});
		}
	}

	async #readUntilOver({ client, name }: ClusterAgent): Promise<void> {
		while (!this.#over) {
			await tryAndPause(async () => {
				const atLeast = this.#known;
				const { value } = await client.kv.raw(this.#key, { consistency: "consistent" });
				const number = Number(value?.toString() ?? 0);
				this.readsCount++;
				if (number < atLeast) this.stale.push(`${name} read ${number} when ${atLeast} was known`);
				this.#learn(number);
			});
		}
	}

	#learn(number: number): void {
		this.#known = Math.max(this.#known, number);
	}
}

/**
 * Runs `act`, ignores errors and then pauses, because these requests should observe everything without using much CPU
 * time.
 */
async function tryAndPause(act: () => Promise<void>): Promise<void> {
	try {
		await act();
	} catch (error) {
		if (!(error instanceof DiscoError)) throw error;
	}
	await new Promise((resolve) => setTimeout(resolve, 20));
}
