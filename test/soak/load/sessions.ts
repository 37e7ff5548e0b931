import type { Random } from "../../../lib/env/index.ts";
import { between } from "../../../lib/env/testing/index.ts";
import { DiscoError } from "../../../lib/errors.ts";
import type { SoakAgent } from "../world.ts";
import type { Load } from "./load.ts";
import { Worker } from "./worker.ts";

/** The minimum allowed TTL. */
const ttlMs = 10_000;
const prefix = "ttl/";
const sessionName = "soak-ttl";
const heldMax = 5;
/**
 * The sessions use a node without an agent, because sessions end when their node leaves, and autopilot removes servers
 * that are down for long.
 */
const node = { Node: "soak-sessions", Address: "198.51.100.1" };

interface Held {
	readonly id: string;
	readonly agent: SoakAgent;
	/** When the last acknowledged creation or renewal began. The session must exist for `ttlMs` after it. */
	renewedMs: number;
}

/** Sessions with a TTL, each of which owns a key. Some are renewed, some are destroyed, and some are abandoned. */
export class Sessions implements Load {
	readonly name = "sessions";
	readonly #agents: readonly SoakAgent[];
	readonly #random: Random;
	readonly #worker: Worker;
	readonly #early: string[] = [];
	#held: Held[] = [];
	#number = 0;
	#hasNode = false;

	constructor(agents: readonly SoakAgent[], random: Random) {
		this.#agents = agents;
		this.#random = random;
		this.#worker = new Worker(500, () => this.#act());
	}

	stop(): Promise<void> {
		return this.#worker.stop();
	}

	/** Checks that all sessions expire one TTL after their last renewal, and that their keys are removed. */
	async wrong(): Promise<readonly string[]> {
		const [{ client }] = this.#agents as [SoakAgent];
		const keys = (await client.kv.keys(prefix, { consistency: "consistent" })).value;
		const sessions = (await client.session.list({ consistency: "consistent" })).value;
		return [
			...this.#early,
			...keys.map((key) => `${key} has survived its session`),
			...sessions.filter(({ Name }) => Name === sessionName).map(({ ID }) => `session ${ID} has not ended`),
		];
	}

	get resultCount(): number {
		return this.#number;
	}

	toString(): string {
		return `${this.#number} created, ${this.#worker.failedCount} requests failed`;
	}

	async #act(): Promise<void> {
		const agent = this.#agents[between(this.#random, 0, this.#agents.length - 1)] as SoakAgent;
		if (!this.#hasNode) {
			await agent.client.catalog.register(node);
			this.#hasNode = true;
		}
		if (this.#held.length < heldMax) await this.#create(agent);
		const oldest = this.#held.shift();
		if (oldest === undefined) return;
		const fate = this.#random.next();
		if (fate < 0.1) await oldest.agent.client.session.destroy(oldest.id);
		else if (fate > 0.2) await this.#renew(oldest);
	}

	async #create(agent: SoakAgent): Promise<void> {
		const renewedMs = performance.now();
		const id = await agent.client.session.create({
			Name: sessionName,
			TTL: `${ttlMs / 1000}s`,
			Behavior: "delete",
			LockDelay: "0s",
			Node: node.Node,
			NodeChecks: [],
		});
		this.#held.push({ id, agent, renewedMs });
		await agent.client.kv.put(`${prefix}${++this.#number}`, "", { acquire: id });
	}

	async #renew(held: Held): Promise<void> {
		const beganMs = performance.now();
		try {
			const renewed = await held.agent.client.session.renew(held.id);
			const sinceMs = performance.now() - held.renewedMs;
			if (renewed !== undefined) this.#held.push({ ...held, renewedMs: beganMs });
			else if (sinceMs < ttlMs) {
				this.#early.push(`session ${held.id} ended ${Math.round(sinceMs)} ms after it was renewed`);
			}
		} catch (error) {
			// The session is renewed again on its next turn.
			if (error instanceof DiscoError) this.#held.push(held);
			throw error;
		}
	}
}
