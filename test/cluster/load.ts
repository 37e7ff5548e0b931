import { DiscoError } from "../../lib/errors.ts";
import type { ClusterAgent } from "./cluster.ts";

/** Timeout for tests that would otherwise never end. */
const patienceMs = 60_000;

/**
 * Each writer pauses after a write, to leave CPU time for the agents and other tests. `npm run explore` writes without
 * pauses.
 */
export const writePauseMs = process.env["DISCO_EXPLORE"] === undefined ? 30 : 0;

type Listener = (agent: ClusterAgent, begunMs: number) => void;

/**
 * Writes through several agents and records which writes were acknowledged. A failed write may or may not have been
 * stored.
 */
export class Load {
	/** Keys whose write was acknowledged; all of them are below `PREFIX/`. */
	readonly acknowledged = new Set<string>();
	failedCount = 0;
	#over = false;
	readonly #prefix: string;
	readonly #done: Promise<unknown>;
	readonly #listeners = new Set<Listener>();

	constructor(prefix: string, agents: readonly ClusterAgent[], writersPerAgent: number) {
		this.#prefix = prefix;
		const writers = agents.flatMap((agent) =>
			Array.from({ length: writersPerAgent }, (_, at) => this.#writeUntilOver(agent, `${agent.name}-${at}`)),
		);
		this.#done = Promise.all(writers);
		// `stop` and the waiting calls report this error.
		this.#done.catch(() => undefined);
	}

	/**
	 * Resolves when these agents have acknowledged `count` writes that began after this call. Returns the milliseconds
	 * until the first one. Fails after a minute.
	 */
	async acknowledgedBy(agents: readonly ClusterAgent[], count = 1): Promise<number> {
		const calledMs = performance.now();
		let listener: Listener | undefined;
		let timer: NodeJS.Timeout | undefined;

		try {
			return await new Promise<number>((resolve, reject) => {
				let firstMs: number | undefined;
				let seen = 0;
				listener = (agent, begunMs) => {
					if (begunMs < calledMs || !agents.includes(agent)) return;
					firstMs ??= performance.now() - calledMs;
					if (++seen >= count) resolve(firstMs);
				};
				this.#listeners.add(listener);
				const names = agents.map(({ name }) => name).join(" ");
				const tooFew = () => new Error(`${names} acknowledged ${seen} of ${count} writes in ${patienceMs} ms`);
				timer = setTimeout(() => reject(tooFew()), patienceMs);
				this.#done.catch(reject);
			});
		} finally {
			clearTimeout(timer);
			if (listener !== undefined) this.#listeners.delete(listener);
		}
	}

	/** Resolves when no write is in progress. */
	async stop(): Promise<void> {
		this.#over = true;
		await this.#done;
	}

	/** Returns acknowledged keys that the agent does not have. */
	async missingAt({ client }: ClusterAgent, consistency: "consistent" | "stale"): Promise<readonly string[]> {
		const present = new Set((await client.kv.keys(`${this.#prefix}/`, { consistency })).value);
		return [...this.acknowledged].filter((key) => !present.has(key));
	}

	async #writeUntilOver(agent: ClusterAgent, id: string): Promise<void> {
		for (let count = 0; !this.#over; count++) {
			const key = `${this.#prefix}/${id}/${count}`;
			const begunMs = performance.now();
			try {
				await agent.client.kv.put(key, `${count}`);
				this.acknowledged.add(key);
				for (const listener of this.#listeners) listener(agent, begunMs);
				if (writePauseMs > 0) await new Promise((resolve) => setTimeout(resolve, writePauseMs));
			} catch (error) {
				if (!(error instanceof DiscoError)) throw error;
				this.failedCount++;
				// An agent that is not running refuses the connection immediately, so pause before retrying.
				await new Promise((resolve) => setTimeout(resolve, 20));
			}
		}
	}
}
