import { parseHostRecord } from "./order-records.ts";
import type { SharedRecords } from "./store.ts";
import { storeKeys } from "./store-keys.ts";
import type { CertificateState } from "./types.ts";

/**
 * The prefix of the fake HTTP-01 tokens with which a balancer checks that requests for a host reach a balancer. Always
 * responding to these tokens is safe: a CA chooses its tokens at random, so the responses cannot be used to pass a real
 * challenge.
 */
export const hostCheckPrefix = "disco-host-check-";

/** Returns the HTTP-01 tokens of all open orders, by host. */
export function pendingTokens(records: SharedRecords): ReadonlyMap<string, readonly string[]> {
	const byHost = new Map<string, readonly string[]>();

	for (const key of records.keys()) {
		if (!key.startsWith(storeKeys.hosts)) continue;
		const { order } = parseHostRecord(records.get(key));
		if (order === undefined || order.challenge === "dns-01") continue;

		const { tokens = [] } = order;
		const [host = ""] = key.slice(storeKeys.hosts.length).split("/");
		if (tokens.length > 0) byHost.set(host, [...(byHost.get(host) ?? []), ...tokens]);
	}

	return byHost;
}

/**
 * Returns the prefixes of the HTTP-01 tokens that the balancer itself responds to for a host. Requests for other tokens
 * are passed to the host's routes, because an application may order its own certificates.
 */
export function ownTokenPrefixes({ tokens }: CertificateState, host: string): readonly string[] {
	return [hostCheckPrefix, ...(tokens?.get(host) ?? [])];
}
