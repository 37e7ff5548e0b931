import { BoundedMap } from "../../lib/collections/bounded-map.ts";
import type { Clock } from "../../lib/env/index.ts";
import { parseIpAddress } from "../../lib/net/ip-address.ts";

/**
 * Maximum number of clients whose rate is tracked. Beyond that, the oldest client is evicted and starts again with a
 * full allowance.
 */
const clientsMax = 65_536;

/** Limits how often each client may do something. */
export class ClientRates {
	readonly #clock: Clock;
	readonly #allowances = new BoundedMap<string, { left: number; atMs: number }>({ entriesMax: clientsMax });

	constructor(clock: Clock) {
		this.#clock = clock;
	}

	/** Counts an attempt by the client at this IP address. Returns false if the client has exceeded `perSecond`. */
	allows(address: string, perSecond: number): boolean {
		const key = rateKey(address);
		const nowMs = this.#clock.monotonicMs();

		let allowance = this.#allowances.peek(key);
		if (allowance === undefined) {
			allowance = { left: perSecond, atMs: nowMs };
			this.#allowances.set(key, allowance);
		}

		allowance.left = Math.min(perSecond, allowance.left + ((nowMs - allowance.atMs) * perSecond) / 1000);
		allowance.atMs = nowMs;

		if (allowance.left < 1) return false;
		allowance.left--;
		return true;
	}
}

/**
 * Returns the key under which a client's rate is tracked. For IPv6, this is the /64 network, because one client can use
 * all its addresses.
 */
function rateKey(client: string): string {
	const address = client.includes(":") ? parseIpAddress(client) : undefined;
	return address?.version === 6 ? Buffer.from(address.bytes.subarray(0, 8)).toString("hex") : client;
}
