import { once } from "node:events";
import { Agent, get } from "node:http";
import { text } from "node:stream/consumers";
import { setTimeout as sleep } from "node:timers/promises";
import { errorCode } from "../../../lib/errors.ts";
import type { Model, Outcome, Visit } from "./model.ts";

export interface Addresses {
	readonly entrances: readonly string[];
	readonly insider: string;
	readonly outsider: string;
}

const paceMs = 100;
/** A browser leaves its connection idle for this many events. */
const browsers = 3;

/** Sends requests, and checks each response against the model. */
export class Visitors {
	count = 0;
	readonly #model: Model;
	readonly #addresses: Addresses;
	readonly #report: (violation: string) => void;
	readonly #kept = new Map<string, Agent>();

	constructor(model: Model, addresses: Addresses, report: (violation: string) => void) {
		this.#model = model;
		this.#addresses = addresses;
		this.#report = report;
	}

	/** Returns all combinations of a site, a working entrance and a client. */
	visits(): readonly Visit[] {
		const sites = new Set(this.#model.replicas.map(({ site }) => site));
		const entrances = [...this.#addresses.entrances.keys()].filter((at) => !this.#model.disrupted.has(at));
		return [...sites].flatMap((site) =>
			entrances.flatMap((entrance) => (["insider", "outsider"] as const).map((client) => ({ site, entrance, client }))),
		);
	}

	async visit(visit: Visit, agent: Agent | false = false): Promise<Outcome> {
		const outcome = await this.#send(visit, agent);
		this.count++;

		const broken = this.#model.violation(visit, outcome);
		if (broken !== undefined) {
			const who = `the ${visit.client}${agent ? " on a kept connection" : ""} at machine ${visit.entrance}`;
			this.#report(`${broken}: ${who} asked for ${visit.site} and got ${outcome.replica?.name ?? outcome.status}`);
		}
		return outcome;
	}

	/** Keeps visiting all sites during `work`. Resolves when the last request has ended. */
	async during(work: () => Promise<void>): Promise<void> {
		const done = new AbortController();
		const loops = this.visits().map(async (visit) => {
			for (; !done.signal.aborted; await sleep(paceMs * this.#addresses.entrances.length)) {
				if (!this.#model.disrupted.has(visit.entrance)) await this.visit(visit);
			}
		});
		await Promise.all([work().finally(() => done.abort()), ...loops]);
	}

	/** Visits all sites on connections that were opened a few events ago, which a previous HAProxy may still hold. */
	async returnToKeptConnections(eventNumber: number): Promise<void> {
		const visits = this.visits().map((visit) => {
			const key = JSON.stringify([visit, eventNumber % browsers]);
			const agent = this.#kept.get(key) ?? new Agent({ keepAlive: true });
			this.#kept.set(key, agent);
			return this.visit(visit, agent);
		});
		await Promise.all(visits);
	}

	close(): void {
		for (const agent of this.#kept.values()) agent.destroy();
	}

	async #send(visit: Visit, agent: Agent | false): Promise<Outcome> {
		const { site, entrance, client } = visit;
		const request = get({
			host: this.#addresses.entrances[entrance],
			localAddress: this.#addresses[client],
			headers: { host: `${site}.example.com` },
			agent,
			signal: AbortSignal.timeout(this.#model.disrupted.has(site) ? 2_000 : 30_000),
		});

		try {
			const [response] = await once(request, "response");
			const body = await text(response);
			return response.statusCode === 200 ? { status: 200, replica: JSON.parse(body) } : { status: response.statusCode };
		} catch (error) {
			// Browsers retry if the server has closed an idle connection.
			if (request.reusedSocket && errorCode(error) === "ECONNRESET") return this.#send(visit, agent);
			return { status: errorCode(error) ?? String(error) };
		}
	}
}
