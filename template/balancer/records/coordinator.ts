import { isIP } from "node:net";
import { type Client, kvText } from "../../../client/index.ts";
import type { Clock } from "../../../lib/env/index.ts";
import { DiscoError } from "../../../lib/errors.ts";
import { asList, parseObject } from "../../../lib/json/json-object.ts";
import { parseLedger, type RecordLedger, recordKeys } from "../../../lib/routes/dns-records.ts";
import type { Offers } from "./address-choice.ts";

const sessionRequest = {
	Name: "DNS records of disco's balancers",
	TTL: "10s",
	LockDelay: "5s",
	Behavior: "delete",
} as const;
const renewMs = 3_000;
const waitMs = 1_000;
const timeoutMs = 5_000;
const closeMs = 1_000;

export interface CoordinatorView {
	readonly offers: Offers;
	readonly ledger: RecordLedger;
	readonly adoptions: readonly string[];
	readonly lock: "free" | "ours" | "taken";
}

/**
 * Coordinates the balancers through shared KV keys. A single session holds both this balancer's addresses and the lock,
 * so that both are released when its machine fails.
 */
export class RecordCoordinator {
	readonly #client: Client;
	readonly #clock: Clock;
	readonly #ended: AbortSignal;
	#session = "";
	#renewedMs = 0;
	#index = 0;
	#offered: string | undefined;

	constructor(client: Client, clock: Clock, ended: AbortSignal) {
		this.#client = client;
		this.#clock = clock;
		this.#ended = ended;
	}

	/** Keeps the session alive, and publishes these addresses to the other balancers. */
	async offer(offers: Offers): Promise<void> {
		const { session, kv } = this.#client;
		const nowMs = this.#clock.monotonicMs();
		if (this.#session === "" || nowMs - this.#renewedMs >= renewMs) {
			if (this.#session === "" || (await session.renew(this.#session, this.#callOptions)) === undefined) {
				this.#session = await session.create(sessionRequest, this.#callOptions);
				this.#offered = undefined;
			}
			this.#renewedMs = nowMs;
		}

		const text = JSON.stringify(offers);
		if (text !== this.#offered)
			await kv.put(recordKeys.balancers + this.#session, text, { ...this.#callOptions, acquire: this.#session });
	}

	/** Returns the keys after their next change, or after a second. */
	async read(): Promise<CoordinatorView> {
		const { value: pairs, index } = await this.#client.kv.list(recordKeys.prefix, {
			...this.#callOptions,
			index: this.#index,
			waitMs,
		});
		this.#index = index;

		const findPair = (key: string) => pairs.find(({ Key }) => Key === key);
		const pairsBelow = (prefix: string) => pairs.filter(({ Key }) => Key.startsWith(prefix));
		const [own, ledger] = [findPair(recordKeys.balancers + this.#session), findPair(recordKeys.ledger)];
		this.#offered = own && kvText(own);

		const offered = (field: keyof Offers) =>
			pairsBelow(recordKeys.balancers)
				.flatMap((pair) => (pair.Session ? asList(parseObject(kvText(pair))[field]).map(String) : []))
				.filter((address) => isIP(address) !== 0);
		const holder = findPair(recordKeys.lock)?.Session;
		return {
			offers: { serving: offered("serving"), leaving: offered("leaving") },
			ledger: parseLedger(ledger ? kvText(ledger) : ""),
			adoptions: pairsBelow(recordKeys.adopt).map(({ Key }) => Key.slice(recordKeys.adopt.length)),
			lock: holder === this.#session ? "ours" : holder ? "taken" : "free",
		};
	}

	async lock(): Promise<void> {
		await this.#client.kv.put(recordKeys.lock, "", { ...this.#callOptions, acquire: this.#session });
	}

	async unlock(): Promise<void> {
		await this.#client.kv.put(recordKeys.lock, "", { ...this.#callOptions, release: this.#session });
	}

	/** Throws unless a quorum of servers confirms that this balancer holds the lock. */
	async confirm(): Promise<void> {
		const { value } = await this.#client.kv.get(recordKeys.lock, { ...this.#callOptions, consistency: "consistent" });
		if (value?.Session !== this.#session) throw lockLost();
	}

	/** Updates the ledger, and returns the new one. Throws like `confirm`. */
	async updateLedger(change: (ledger: RecordLedger) => Partial<RecordLedger>): Promise<RecordLedger> {
		const { kv } = this.#client;
		const { value: pair } = await kv.get(recordKeys.ledger, { ...this.#callOptions, consistency: "consistent" });
		await this.confirm();

		const stored = pair ? kvText(pair) : "";
		const previous = parseLedger(stored);
		const ledger = { ...previous, ...change(previous) };
		const text = JSON.stringify(ledger);

		if (
			text === stored ||
			(await kv.put(recordKeys.ledger, text, { ...this.#callOptions, cas: pair?.ModifyIndex ?? 0 }))
		)
			return ledger;
		throw lockLost();
	}

	async endAdoption(name: string): Promise<void> {
		await this.#client.kv.delete(recordKeys.adopt + name, this.#callOptions);
	}

	async close(): Promise<void> {
		if (this.#session !== "")
			await this.#client.session.destroy(this.#session, { signal: AbortSignal.timeout(closeMs) });
	}

	/** The timeout is needed because an agent without a leader holds requests for longer than the session's TTL. */
	get #callOptions() {
		return { signal: this.#ended, timeoutMs };
	}
}

function lockLost(): DiscoError {
	return new DiscoError("LOCK_CONFLICT", "this balancer has lost the lock");
}
