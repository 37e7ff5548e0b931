import { isIP } from "node:net";
import { type Client, kvText } from "../../client/index.ts";
import type { Clock } from "../../lib/env/index.ts";
import { DiscoError } from "../../lib/errors.ts";
import { asList, parseObject } from "../../lib/json/json-object.ts";
import { balancerSessionSuffix } from "../../protocol/api/matched-texts.ts";
import { parseLedger, type RecordLedger, recordKeys } from "../../protocol/routes/dns-records.ts";
import type { OfferedAddresses } from "./address-choice.ts";

const sessionRequest = {
	Name: `DNS records${balancerSessionSuffix}`,
	TTL: "10s",
	LockDelay: "5s",
	Behavior: "delete",
} as const;
const renewIntervalMs = 3_000;
/** How long a blocking query waits for a change. */
const waitMs = 1_000;
const timeoutMs = 5_000;
const closeTimeoutMs = 1_000;

/** The content of the shared KV keys at one moment. */
export interface CoordinatorView {
	/** The addresses of all balancers. */
	readonly offers: OfferedAddresses;
	/** The state that each lock holder passes on to the next one, such as the hosts for which records were created. */
	readonly ledger: RecordLedger;
	/** The hosts whose existing records may be replaced, because the user has run `disco routes adopt`. */
	readonly adoptions: readonly string[];
	/** Who holds the lock: no balancer (`free`), this one (`ours`), or another one (`taken`). */
	readonly lock: "free" | "ours" | "taken";
}

/**
 * Coordinates the balancers through shared KV keys: each one publishes its addresses, and the one that holds the lock
 * writes the DNS records. A single session holds both this balancer's address key and the lock, so that both are
 * released when its machine fails.
 */
export class RecordCoordinator {
	readonly #client: Client;
	readonly #clock: Clock;
	readonly #signal: AbortSignal;
	#session = "";
	#renewedAtMs = 0;
	#index = 0;
	/** The current value of this balancer's address key, so that an unchanged value is not written again. */
	#publishedText: string | undefined;

	constructor(client: Client, clock: Clock, signal: AbortSignal) {
		this.#client = client;
		this.#clock = clock;
		this.#signal = signal;
	}

	/** Keeps the session alive, and publishes these addresses to the other balancers. */
	async offer(offers: OfferedAddresses): Promise<void> {
		const { session, kv } = this.#client;
		const nowMs = this.#clock.monotonicMs();

		const isRenewalDue = this.#session === "" || nowMs - this.#renewedAtMs >= renewIntervalMs;
		if (isRenewalDue) {
			const needsNewSession =
				this.#session === "" || (await session.renew(this.#session, this.#callOptions)) === undefined;
			if (needsNewSession) {
				this.#session = await session.create(sessionRequest, this.#callOptions);
				this.#publishedText = undefined;
			}
			this.#renewedAtMs = nowMs;
		}

		const text = JSON.stringify(offers);
		if (text !== this.#publishedText)
			await kv.put(recordKeys.balancers + this.#session, text, { ...this.#callOptions, acquire: this.#session });
	}

	/** Waits up to a second for the shared keys to change, and returns their content. */
	async read(): Promise<CoordinatorView> {
		const { value: pairs, index } = await this.#client.kv.list(recordKeys.prefix, {
			...this.#callOptions,
			index: this.#index,
			waitMs,
		});
		this.#index = index;

		const findPair = (key: string) => pairs.find(({ Key }) => Key === key);
		const pairsBelow = (prefix: string) => pairs.filter(({ Key }) => Key.startsWith(prefix));
		const [ownPair, ledger] = [findPair(recordKeys.balancers + this.#session), findPair(recordKeys.ledger)];
		this.#publishedText = ownPair && kvText(ownPair);

		const offeredAddresses = (field: keyof OfferedAddresses) =>
			pairsBelow(recordKeys.balancers)
				.flatMap((pair) => (pair.Session ? asList(parseObject(kvText(pair))[field]).map(String) : []))
				.filter((address) => isIP(address) !== 0);
		const holder = findPair(recordKeys.lock)?.Session;
		return {
			offers: { serving: offeredAddresses("serving"), leaving: offeredAddresses("leaving") },
			ledger: parseLedger(ledger ? kvText(ledger) : ""),
			adoptions: pairsBelow(recordKeys.adopt).map(({ Key }) => Key.slice(recordKeys.adopt.length)),
			lock: holder === this.#session ? "ours" : holder ? "taken" : "free",
		};
	}

	/** Tries to acquire the lock. The next `read` shows whether that has succeeded. */
	async lock(): Promise<void> {
		await this.#client.kv.put(recordKeys.lock, "", { ...this.#callOptions, acquire: this.#session });
	}

	async unlock(): Promise<void> {
		await this.#client.kv.put(recordKeys.lock, "", { ...this.#callOptions, release: this.#session });
	}

	/** Throws unless a quorum of servers confirms that this balancer holds the lock. */
	async confirm(): Promise<void> {
		const { value } = await this.#client.kv.get(recordKeys.lock, { ...this.#callOptions, consistency: "consistent" });
		if (value?.Session !== this.#session) throw lockLostError();
	}

	/**
	 * Merges the fields that `change` returns into the ledger, and returns the new ledger. Throws if this balancer has
	 * lost the lock.
	 */
	async updateLedger(change: (ledger: RecordLedger) => Partial<RecordLedger>): Promise<RecordLedger> {
		const { kv } = this.#client;
		const { value: pair } = await kv.get(recordKeys.ledger, { ...this.#callOptions, consistency: "consistent" });
		await this.confirm();

		const stored = pair ? kvText(pair) : "";
		const previous = parseLedger(stored);
		const ledger = { ...previous, ...change(previous) };
		const text = JSON.stringify(ledger);

		if (text === stored) return ledger;

		// Only the lock holder writes the ledger, so a failed check-and-set means that another balancer has taken over.
		const isWritten = await kv.put(recordKeys.ledger, text, { ...this.#callOptions, cas: pair?.ModifyIndex ?? 0 });
		if (!isWritten) throw lockLostError();
		return ledger;
	}

	/** Deletes a host's adoption key, because an adoption allows its records to be replaced only once. */
	async endAdoption(name: string): Promise<void> {
		await this.#client.kv.delete(recordKeys.adopt + name, this.#callOptions);
	}

	async close(): Promise<void> {
		if (this.#session !== "")
			await this.#client.session.destroy(this.#session, { signal: AbortSignal.timeout(closeTimeoutMs) });
	}

	/** The timeout is needed because an agent without a leader holds requests for longer than the session's TTL. */
	get #callOptions() {
		return { signal: this.#signal, timeoutMs };
	}
}

function lockLostError(): DiscoError {
	return new DiscoError("LOCK_CONFLICT", "this balancer has lost the lock");
}
