import { setTimeout as sleep } from "node:timers/promises";
import { Browser } from "../../support/crowd/browser.ts";
import type { Model, Outcome, Request, Visit } from "./model.ts";

export interface Addresses {
	readonly entrances: readonly string[];
	readonly insider: string;
	readonly outsider: string;
}

const paceMs = 100;
const patienceMs = 30_000;
/** The time after which a visitor sends its next request, even if the last one is still open. */
const glanceMs = 1_000;
/** A browser leaves its connection idle for this many events. */
const browsers = 3;

/** Sends the crowd's browsers to each site, and records the responses for the model, because some must be denials. */
export class Oracle {
	count = 0;
	readonly #model: Model;
	readonly #addresses: Addresses;
	readonly #kept = new Map<string, Browser>();
	readonly #requests: Promise<Request>[] = [];

	constructor(model: Model, addresses: Addresses) {
		this.#model = model;
		this.#addresses = addresses;
	}

	/** Returns all combinations of a site, a working entrance and a client. */
	visits(): readonly Visit[] {
		const sites = new Set(this.#model.replicas.map(({ site }) => site));
		const entrances = [...this.#addresses.entrances.keys()].filter((at) => at !== this.#model.lostMachine);
		return [...sites].flatMap((site) =>
			entrances.flatMap((entrance) => (["insider", "outsider"] as const).map((client) => ({ site, entrance, client }))),
		);
	}

	/** Returns a browser for a visit. An idle one keeps its connection until it is closed. */
	browser({ site, entrance, client }: Visit, habit: "fresh" | "idle"): Browser {
		const address = this.#addresses.entrances[entrance] ?? "";
		return new Browser({ url: `http://${site}.example.com/`, address, localAddress: this.#addresses[client] }, habit);
	}

	visit(visit: Visit, kept?: Browser): Promise<Request> {
		const request = this.#send(visit, kept);
		this.#requests.push(request);
		return request;
	}

	/** Like `visit`, but does not wait for a slow response. The request stays open, and is judged like any other. */
	glance(visit: Visit): Promise<Outcome> {
		return Promise.race([this.visit(visit), sleep(glanceMs, { status: "still open" })]);
	}

	/** Waits for the requests that were sent since the last call, and returns them. */
	takeRequests(): Promise<readonly Request[]> {
		return Promise.all(this.#requests.splice(0));
	}

	async #send(visit: Visit, kept: Browser | undefined): Promise<Request> {
		const [startedMs, running] = [Date.now(), this.#model.of(visit.site)];
		const { status, failure, responder } = await (kept ?? this.browser(visit, "fresh")).visit(patienceMs);

		// An instance's name is its record.
		const outcome: Outcome =
			failure === undefined
				? { status: 200, replica: JSON.parse(responder?.instance ?? "") }
				: { status: failure === `status ${status}` ? Number(status) : failure };
		this.count++;

		const survivors = running.filter((replica) => this.#model.replicas.includes(replica));
		return { ...visit, ...outcome, startedMs, endedMs: Date.now(), isOnKeptConnection: kept !== undefined, survivors };
	}

	/** Keeps visiting all sites during `work`. */
	async during(work: () => Promise<void>): Promise<void> {
		const done = new AbortController();
		const loops = this.visits().map(async (visit) => {
			for (; !done.signal.aborted; await sleep(paceMs * this.#addresses.entrances.length)) {
				if (visit.entrance !== this.#model.lostMachine) await this.glance(visit);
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
