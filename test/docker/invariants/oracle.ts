import { setTimeout as sleep } from "node:timers/promises";
import { Browser } from "../../support/crowd/browser.ts";
import type { Model, Outcome, Visit } from "./model.ts";

export interface Addresses {
	readonly entrances: readonly string[];
	readonly insider: string;
	readonly outsider: string;
}

const paceMs = 100;
/** A browser leaves its connection idle for this many events. */
const browsers = 3;

/** Sends the crowd's browsers to each site, and lets the model judge the responses, because some must be denials. */
export class Oracle {
	count = 0;
	readonly #model: Model;
	readonly #addresses: Addresses;
	readonly #report: (violation: string) => void;
	readonly #wasReloading: (atMs: number) => Promise<boolean>;
	readonly #kept = new Map<string, Browser>();

	constructor(
		model: Model,
		addresses: Addresses,
		report: (violation: string) => void,
		wasReloading: (atMs: number) => Promise<boolean>,
	) {
		this.#wasReloading = wasReloading;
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

	/** Returns a browser for a visit. An idle one keeps its connection until it is closed. */
	browser({ site, entrance, client }: Visit, habit: "fresh" | "idle"): Browser {
		const address = this.#addresses.entrances[entrance] ?? "";
		return new Browser({ url: `http://${site}.example.com/`, address, localAddress: this.#addresses[client] }, habit);
	}

	async visit(visit: Visit, kept?: Browser): Promise<Outcome> {
		const patienceMs = this.#model.disrupted.has(visit.site) ? 2_000 : 30_000;
		const [startedMs, isHeld] = [Date.now(), this.#model.of(visit.site).length === 0];
		const { status, failure, responder } = await (kept ?? this.browser(visit, "fresh")).visit(patienceMs);

		// An instance's name is its record.
		const outcome: Outcome =
			failure === undefined
				? { status: 200, replica: JSON.parse(responder?.instance ?? "") }
				: { status: failure === `status ${status}` ? Number(status) : failure };
		this.count++;

		const broken = this.#model.violation(visit, outcome);
		// A request that begins to wait during a reload stays with the old process (docs/reference/balancer.md#reloads).
		const mayBeOvertaken = broken !== undefined && isHeld && outcome.status === 503;
		if (mayBeOvertaken && (await this.#wasReloading(startedMs))) return outcome;

		// In a cluster, a connection attempt lasts long enough to reach the next owner of an address
		// (docs/reference/registrator.md#when-a-request-can-reach-the-wrong-container).
		const wasConnecting = this.#addresses.entrances.length > 1 && startedMs < this.#model.strangerStartedMs;
		if (wasConnecting && outcome.replica?.name === "stranger") return outcome;

		if (broken !== undefined) {
			const who = `the ${visit.client}${kept ? " on a kept connection" : ""} at machine ${visit.entrance}`;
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
			const browser = this.#kept.get(key) ?? this.browser(visit, "idle");
			this.#kept.set(key, browser);
			return this.visit(visit, browser);
		});
		await Promise.all(visits);
	}

	close(): void {
		for (const browser of this.#kept.values()) browser.close();
	}
}
