import { DiscoError } from "../../lib/errors.ts";
import type { ClusterAgent } from "./cluster.ts";

type Reached = Pick<ClusterAgent, "name" | "client">;

interface Hold {
	readonly name: string;
	/** Values of `performance.now()`: when the lock was acquired, and just before it was released. */
	readonly fromMs: number;
	readonly untilMs: number;
}

/** Programs that compete for one lock, one per agent. Their sessions end when the agent fails. */
export class Contenders {
	/** Periods in which a program held the lock while its session was valid. */
	readonly holds: Hold[] = [];
	#over = false;
	readonly #key: string;
	readonly #pauseMs: number;
	readonly #done: Promise<unknown>;

	/** Each program waits for `pauseMs` between its attempts. */
	constructor(key: string, agents: readonly Reached[], pauseMs = 20) {
		this.#key = key;
		this.#pauseMs = pauseMs;
		this.#done = Promise.all(agents.map((agent) => this.#contendUntilOver(agent)));
		this.#done.catch(() => undefined);
	}

	async stop(): Promise<void> {
		this.#over = true;
		await this.#done;
	}

	/** Returns pairs of programs that held the lock at the same time. */
	overlaps(): readonly string[] {
		const ordered = [...this.holds].sort((a, b) => a.fromMs - b.fromMs);
		return ordered.flatMap((hold, at) => {
			const next = ordered[at + 1];
			return next !== undefined && next.fromMs < hold.untilMs ? [`${hold.name} and ${next.name}`] : [];
		});
	}

	async #contendUntilOver(agent: Reached): Promise<void> {
		const { session: sessions } = agent.client;
		let session: string | undefined;
		let inDoubt: string | undefined;

		while (!this.#over) {
			try {
				if (inDoubt !== undefined) await sessions.destroy(inDoubt);
				inDoubt = undefined;
				session ??= await sessions.create({ Name: agent.name, LockDelay: "0s" });
				// The lock was not acquired, because another program holds it or because the session has ended.
				if (!(await this.#holdOnce(agent, session)) && !(await isAlive(agent, session))) session = undefined;
			} catch (error) {
				if (!(error instanceof DiscoError)) throw error;
				// The outcome is unknown. The lock can still be acquired as long as the session exists.
				inDoubt ??= session;
				session = undefined;
			}
			await new Promise((resolve) => setTimeout(resolve, this.#pauseMs));
		}
	}

	async #holdOnce({ client, name }: Reached, session: string): Promise<boolean> {
		const wanted = await client.kv.put(this.#key, name, { acquire: session });
		if (!wanted) return false;
		const fromMs = performance.now();
		// Do some work while the lock is held.
		await client.kv.put(`${this.#key}-work/${name}`, `${this.holds.length}`);
		const untilMs = performance.now();
		// If the session has ended, the lock was lost. Only this read shows whether it did.
		const { value } = await client.kv.get(this.#key, { consistency: "consistent" });
		if (value?.Session === session) this.holds.push({ name, fromMs, untilMs });
		await client.kv.put(this.#key, name, { release: session });
		return true;
	}
}

async function isAlive({ client }: Reached, session: string): Promise<boolean> {
	return (await client.session.info(session, { consistency: "consistent" })).value !== undefined;
}
