import { randomUUID } from "node:crypto";
import { isHttpStatus } from "../../../client/index.ts";
import type { Random } from "../../../lib/env/index.ts";
import { between } from "../../../lib/env/testing/index.ts";
import type { SoakAgent } from "../world.ts";
import type { Load } from "./load.ts";
import { Worker } from "./worker.ts";

/** Agents cache a token for 30 s (`acl.token_ttl`). The rest is a margin for slow requests. */
const knownForMs = 35_000;
const policyCount = 4;
const liveMax = 8;
const revokedMax = 20;

interface Token {
	readonly accessor: string;
	readonly secret: string;
	/** The token may write the keys under `tokens/POLICY/`. */
	readonly policy: number;
	/** When the creation or the revocation was acknowledged; undefined if the creation was not. */
	readonly sinceMs: number | undefined;
}

/** Whether all agents must know that the token was created or revoked. */
const isSettled = ({ sinceMs }: Token) => performance.now() - (sinceMs ?? Number.POSITIVE_INFINITY) > knownForMs;

/** Tokens that are created, used and revoked. A request must be allowed if and only if the token has the permission. */
export class Tokens implements Load {
	readonly name = "tokens";
	readonly #agents: readonly SoakAgent[];
	readonly #everywhere: readonly SoakAgent[];
	readonly #random: Random;
	readonly #worker: Worker;
	readonly #wrong: string[] = [];
	readonly #live: Token[] = [];
	readonly #revoked: Token[] = [];
	/** Tokens whose revocation was not acknowledged yet. */
	readonly #inDoubt: Token[] = [];
	readonly #policyIds: string[] = [];
	#allowed = 0;
	#refused = 0;

	/**
	 * All requests use `agents`. The agents in `everywhere` must eventually enforce the same permissions, even in other
	 * datacenters.
	 */
	constructor(agents: readonly SoakAgent[], everywhere: readonly SoakAgent[], random: Random) {
		this.#agents = agents;
		this.#everywhere = everywhere;
		this.#random = random;
		this.#worker = new Worker(1_000, () => this.#act());
	}

	stop(): Promise<void> {
		return this.#worker.stop();
	}

	async wrong(): Promise<readonly string[]> {
		const wrong = [...this.#wrong];
		for (const agent of this.#everywhere) {
			for (const token of this.#live)
				if (!(await this.#isAllowed(agent, token, token.policy))) wrong.push(`${agent.name} refuses ${token.accessor}`);
			for (const token of this.#revoked)
				if (await this.#isAllowed(agent, token, token.policy))
					wrong.push(`${agent.name} allows ${token.accessor}, which was revoked`);
		}
		return wrong;
	}

	get resultCount(): number {
		return Math.min(this.#allowed, this.#refused);
	}

	toString(): string {
		return `${this.#allowed} requests allowed, ${this.#refused} refused, ${this.#worker.failedCount} failed`;
	}

	async #act(): Promise<void> {
		const { acl } = this.#agent().client;
		if (this.#policyIds.length < policyCount) {
			const Rules = `key_prefix "tokens/${this.#policyIds.length}/" { policy = "write" }`;
			this.#policyIds.push((await acl.createPolicy({ Name: `soak-${randomUUID()}`, Rules })).ID);
			return;
		}
		if (this.#inDoubt.length > 0 || this.#live.length >= liveMax) await this.#revoke();
		else await this.#create();
		await this.#useLive();
		await this.#useRevoked();
	}

	async #create(): Promise<void> {
		const policy = between(this.#random, 0, policyCount - 1);
		const token = { accessor: randomUUID(), secret: randomUUID(), policy, sinceMs: undefined };
		this.#inDoubt.push(token);
		await this.#agent().client.acl.createToken({
			AccessorID: token.accessor,
			SecretID: token.secret,
			Policies: [{ ID: this.#policyIds[policy] as string }],
		});
		this.#inDoubt.pop();
		this.#live.push({ ...token, sinceMs: performance.now() });
	}

	async #revoke(): Promise<void> {
		const token = this.#inDoubt[0] ?? (this.#live.shift() as Token);
		if (this.#inDoubt[0] !== token) this.#inDoubt.push(token);
		try {
			await this.#agent().client.acl.deleteToken(token.accessor);
		} catch (error) {
			// An earlier attempt has removed it.
			if (!isHttpStatus(error, 403) && !isHttpStatus(error, 404)) throw error;
		}
		this.#inDoubt.shift();
		// A creation that got no response can still take effect after the revocation.
		if (token.sinceMs === undefined) return;
		this.#revoked.push({ ...token, sinceMs: performance.now() });
		if (this.#revoked.length > revokedMax) this.#revoked.shift();
	}

	async #useLive(): Promise<void> {
		const token = this.#live[between(this.#random, 0, this.#live.length - 1)];
		if (token === undefined) return;
		const agent = this.#agent();
		const isKnown = isSettled(token);
		if (!(await this.#isAllowed(agent, token, token.policy)) && isKnown)
			this.#wrong.push(`${agent.name} refused token ${token.accessor}, which has the right`);
		if (await this.#isAllowed(agent, token, (token.policy + 1) % policyCount))
			this.#wrong.push(`${agent.name} allowed token ${token.accessor} to write a key without the right`);
	}

	async #useRevoked(): Promise<void> {
		const token = this.#revoked[between(this.#random, 0, this.#revoked.length - 1)];
		if (token === undefined || !isSettled(token)) return;
		const agent = this.#agent();
		if (await this.#isAllowed(agent, token, token.policy))
			this.#wrong.push(`${agent.name} allowed token ${token.accessor} long after its revocation`);
	}

	/** Returns whether the token may write a key that the policy covers. */
	async #isAllowed({ name, client }: SoakAgent, { secret }: Token, policy: number): Promise<boolean> {
		try {
			await client.kv.put(`tokens/${policy}/${name}`, "", { token: secret });
			this.#allowed++;
			return true;
		} catch (error) {
			if (!isHttpStatus(error, 403)) throw error;
			this.#refused++;
			return false;
		}
	}

	#agent(): SoakAgent {
		return this.#agents[between(this.#random, 0, this.#agents.length - 1)] as SoakAgent;
	}
}
