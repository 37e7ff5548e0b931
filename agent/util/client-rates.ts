import { BoundedMap } from "../../lib/collections/bounded-map.ts";
import type { Clock } from "../../lib/env/index.ts";
import { parseIpAddress } from "../../lib/net/ip-address.ts";

/**
 * Maximum number of clients whose rate is tracked. Beyond that, the oldest client is evicted, and gets a full bucket if
 * it returns.
 */
const clientsMax = 65_536;

/**
 * Limits how often each client may do something, with a token bucket per client. A bucket refills continuously, and
 * holds at most one second's worth of tokens.
 */
export class ClientRates {
	readonly #clock: Clock;
	readonly #buckets = new BoundedMap<string, { tokens: number; refilledAtMs: number }>({ entriesMax: clientsMax });

	constructor(clock: Clock) {
		this.#clock = clock;
	}

	/**
	 * Takes a token for an attempt by the client at this IP address. Returns false if the client has exceeded
	 * `perSecond`.
	 */
	tryAcquire(address: string, perSecond: number): boolean {
		const key = rateKey(address);
		const nowMs = this.#clock.monotonicMs();

		let bucket = this.#buckets.peek(key);
		if (bucket === undefined) {
			bucket = { tokens: perSecond, refilledAtMs: nowMs };
			this.#buckets.set(key, bucket);
		}

		bucket.tokens = Math.min(perSecond, bucket.tokens + ((nowMs - bucket.refilledAtMs) * perSecond) / 1000);
		bucket.refilledAtMs = nowMs;

		if (bucket.tokens < 1) return false;
		bucket.tokens--;
		return true;
	}
}

/**
 * Returns the key under which a client's rate is tracked. For IPv6, this is the /64 network, because a single client
 * usually controls a whole /64 and could otherwise evade the limit by changing its address.
 */
function rateKey(client: string): string {
	const address = client.includes(":") ? parseIpAddress(client) : undefined;
	return address?.version === 6 ? Buffer.from(address.bytes.subarray(0, 8)).toString("hex") : client;
}
