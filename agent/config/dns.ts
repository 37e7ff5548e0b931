import { parseDurationMs } from "../../lib/duration.ts";
import type { Address } from "../../lib/env/index.ts";
import { DiscoError } from "../../lib/errors.ts";
import { parseRecursor } from "./addresses.ts";
import type { Fragment } from "./keys.ts";

/** Values of the zone's SOA record, in seconds (RFC 1035 section 3.3.13). */
interface SoaConfig {
	readonly refreshSeconds: number;
	readonly retrySeconds: number;
	readonly expireSeconds: number;
	/** Also the TTL of the SOA record itself, and therefore of negative answers (RFC 2308). */
	readonly minTtlSeconds: number;
}

/** The settings of the DNS server, from `domain`, `alt_domain`, `recursors`, `translate_wan_addrs` and `dns_config`. */
export interface DnsConfig {
	/** The domain in lower case, without leading or trailing dots. */
	readonly domain: string;
	/** A second domain that serves the same records, or an empty string. */
	readonly altDomain: string;
	readonly nodeTtlMs: number;
	/** Service name -> TTL. A key that ends in `*` is a prefix; the exact name wins, then the longest prefix. */
	readonly serviceTtlMs: Readonly<Record<string, number>>;
	/** Whether instances in warning status are omitted. Critical instances are always omitted. */
	readonly onlyPassing: boolean;
	/** Maximum number of answers over UDP without EDNS, at most 8. With 0, answers are empty. */
	readonly udpAnswerLimit: number;
	/** Maximum number of address records for a service, over UDP and TCP; 0 for no limit. */
	readonly aRecordLimit: number;
	/** Whether to set the TC bit in truncated responses, so that the client retries over TCP. */
	readonly enableTruncate: boolean;
	readonly disableCompression: boolean;
	readonly soa: SoaConfig;
	/**
	 * Upstream DNS servers. They resolve names outside the domain, including host names that services or nodes have as
	 * their address.
	 */
	readonly recursors: readonly Address[];
	readonly recursorStrategy: "sequential" | "random";
	/** Time limit for one attempt with one recursor. */
	readonly recursorTimeoutMs: number;
	/** Whether a server may answer from its own state even if it is not the leader. */
	readonly allowStale: boolean;
	/** The maximum age of a stale answer. If the state is older, the query goes to the leader. */
	readonly maxStaleMs: number;
	/** Whether queries about another datacenter are answered with the `wan` tagged addresses. */
	readonly translateWanAddrs: boolean;
	/** Whether to send a node's metadata as TXT records in the additional section. */
	readonly additionalNodeMetaTxt: boolean;
	/**
	 * Whether addresses with a higher weight are listed first more often. Otherwise all are equally likely. Does not
	 * affect SRV answers.
	 */
	readonly weightedAnswers: boolean;
	/** When a lookup fails, the last successful answer is sent if it is no older than this. 0 turns the fallback off. */
	readonly staleIfErrorMs: number;
	/**
	 * Queries per second that one client may send, which is also the maximum burst. Excess queries are dropped. 0 means
	 * no limit.
	 */
	readonly clientRateLimit: number;
	/** Whether to log each query. */
	readonly logQueries: boolean;
}

/** Returns the settings of the DNS server. The defaults are Consul's (1.14). Fails with `CONFIG_INVALID`. */
export function dnsConfig(fragment: Fragment, datacenter: string): DnsConfig {
	const dns = fragment.dns_config ?? {};
	for (const key of ["udp_answer_limit", "a_record_limit", "client_rate_limit", "stale_if_error"] as const) {
		if ((dns[key] ?? 0) < 0) throw invalid(`dns_config.${key}: ${dns[key]} is negative; use 0 or more`);
	}

	const strategy = dns.recursor_strategy ?? "sequential";
	if (strategy !== "" && strategy !== "sequential" && strategy !== "random") {
		throw invalid(`dns_config.recursor_strategy: "${strategy}" is unknown; use sequential or random`);
	}

	const altDomain = normalizeDomain(fragment.alt_domain ?? "");
	// These labels, and the datacenter's name, can precede the domain in a query, so an alternative domain that begins
	// with one of them would make names ambiguous.
	const firstLabel = altDomain.split(".")[0] ?? "";
	if (["service", "connect", "virtual", "ingress", "node", "query", "addr", datacenter].includes(firstLabel)) {
		throw invalid(
			`alt_domain: "${altDomain}" begins with "${firstLabel}", which has a special meaning in DNS names; choose another domain`,
		);
	}

	return {
		domain: normalizeDomain(fragment.domain ?? "consul"),
		altDomain,
		nodeTtlMs: dns.node_ttl ?? 0,
		serviceTtlMs: Object.fromEntries(
			Object.entries(dns.service_ttl ?? {}).map(([name, ttl]) => [
				name,
				parseDurationMs(ttl, `dns_config.service_ttl.${name}`),
			]),
		),
		onlyPassing: dns.only_passing ?? false,
		udpAnswerLimit: dns.udp_answer_limit ?? 3,
		aRecordLimit: dns.a_record_limit ?? 0,
		enableTruncate: dns.enable_truncate ?? false,
		disableCompression: dns.disable_compression ?? false,
		soa: {
			refreshSeconds: dns.soa?.refresh ?? 3600,
			retrySeconds: dns.soa?.retry ?? 600,
			expireSeconds: dns.soa?.expire ?? 86_400,
			minTtlSeconds: dns.soa?.min_ttl ?? 0,
		},
		recursors: (fragment.recursors ?? []).filter((text) => text !== "").map(parseRecursor),
		recursorStrategy: strategy === "random" ? "random" : "sequential",
		recursorTimeoutMs: dns.recursor_timeout ?? 2000,
		allowStale: dns.allow_stale ?? true,
		// The default is 10 years, which is effectively no limit, because an outdated answer is better than none.
		maxStaleMs: dns.max_stale ?? 87_600 * 3_600_000,
		translateWanAddrs: fragment.translate_wan_addrs ?? false,
		additionalNodeMetaTxt: dns.enable_additional_node_meta_txt ?? true,
		weightedAnswers: dns.weighted_answers ?? false,
		staleIfErrorMs: dns.stale_if_error ?? 0,
		clientRateLimit: dns.client_rate_limit ?? 0,
		logQueries: dns.log_queries ?? false,
	};
}

/** Returns a configured domain in lower case, without leading or trailing dots. */
export function normalizeDomain(text: string): string {
	return text.toLowerCase().replaceAll(/^\.+|\.+$/g, "");
}

function invalid(text: string): DiscoError {
	return new DiscoError("CONFIG_INVALID", text);
}
