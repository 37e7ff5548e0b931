import { parseHostRecord } from "./order-records.ts";
import type { Records } from "./store.ts";
import { storeKeys } from "./store-keys.ts";
import type { CertificateState } from "./types.ts";

/**
 * The prefix of the tokens that balancers use to test a host. A CA chooses its own tokens at random, so a response to
 * one of ours proves nothing to it.
 */
export const hostCheckPrefix = "disco-host-check-";

/** Returns the HTTP-01 tokens of all open orders, by host. */
export function pendingTokens(records: Records): ReadonlyMap<string, readonly string[]> {
	const byHost = new Map<string, readonly string[]>();

	for (const key of records.keys()) {
		if (!key.startsWith(storeKeys.hosts)) continue;
		const { order } = parseHostRecord(records.get(key));
		if (order === undefined || order.challenge === "dns-01") continue;

		// Balancers up to 0.4.0 do not store their tokens. The empty prefix matches every token until such an order is
		// finished.
		const { tokens = [""] } = order;
		const [host = ""] = key.slice(storeKeys.hosts.length).split("/");
		if (tokens.length > 0) byHost.set(host, [...(byHost.get(host) ?? []), ...tokens]);
	}

	return byHost;
}

/**
 * Returns the prefixes of the HTTP-01 tokens that the balancer responds to for a host. Other tokens belong to the
 * host's routes.
 */
export function ownTokenPrefixes({ tokens }: CertificateState, host: string): readonly string[] {
	return [hostCheckPrefix, ...(tokens?.get(host) ?? [])];
}
