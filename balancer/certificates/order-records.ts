import { asList, asNumber, asObject, asString, type JsonObject } from "../../lib/json/json-object.ts";
import type { OrderedCertificate } from "./copies.ts";

/** The metadata of a certificate in the KV store. The certificate itself is encrypted under a separate key. */
export interface StoredCertificate {
	/** The hash of the certificate's PEM text. */
	readonly id: string;
	readonly notBeforeMs: number;
	readonly notAfterMs: number;
	readonly renewAtMs: number;
	/** The certificate's ID for ACME Renewal Information (ARI, RFC 9773). */
	readonly renewalId?: string | undefined;
	/** When to next fetch the renewal information from the CA. */
	readonly askAtMs?: number | undefined;
}

/** An order that the CA has accepted. It is stored so that another balancer can finish it. */
export interface OpenOrder {
	readonly url: string;
	/** The encrypted private key for the new certificate. */
	readonly sealedKey: string;
	/** Absent in orders from version 0.3.0. */
	readonly challenge?: "dns-01" | "http-01" | undefined;
	/** The HTTP-01 tokens that all balancers respond to. Absent in orders from versions up to 0.4.0. */
	readonly tokens?: readonly string[] | undefined;
	readonly startedMs: number;
	readonly resumeAtMs: number;
}

/** The state of one host at one CA. All times are wall-clock times, because they must survive restarts. */
export interface HostRecord {
	readonly certificate?: StoredCertificate | undefined;
	readonly order?: OpenOrder | undefined;
	/**
	 * Why the host fails the reachability check, which verifies before an order that HTTP requests for the host reach a
	 * balancer.
	 */
	readonly checkProblem?: string | undefined;
	/** Why the challenge's DNS records cannot be published. Nothing is ordered while this is set. */
	readonly dnsProblem?: string | undefined;
	/** When to place an order even though the reachability check keeps failing. */
	readonly uncheckedAtMs?: number | undefined;
	/** The number of orders that were placed despite a failing check. */
	readonly uncheckedOrders?: number | undefined;
	/** Why the last order failed, or why the open order is not finished yet. */
	readonly orderProblem?: string | undefined;
	/** The number of orders that failed even though the check had passed. */
	readonly failures?: number | undefined;
	/** The earliest time of the next order after a failure. */
	readonly retryAtMs?: number | undefined;
	/** The times of the most recent orders that produced no certificate. */
	readonly failedMs?: readonly number[] | undefined;
	/** When the rate-limit bucket for certificates with this name will be full again (see order-limits.ts). */
	readonly issuedFullAtMs?: number | undefined;
}

/** The rate-limit and outage state of the account at one CA, which applies to all hosts. */
export interface AccountLimits {
	/** When the rate-limit bucket for orders will be full again (see order-limits.ts). */
	readonly ordersFullAtMs?: number | undefined;
	/** For each registered domain, when its bucket for new certificates will be full again. */
	readonly domainsFullAtMs?: JsonObject | undefined;
	/** No request is sent before this time, because the CA is down or has asked us to wait. */
	readonly pausedUntilMs?: number | undefined;
	/** The number of consecutive pauses, which determines the length of the next one. */
	readonly pauses?: number | undefined;
	/** The error that caused the last pause. */
	readonly problem?: string | undefined;
}

const parsedHostRecords = new WeakMap<JsonObject, HostRecord>();

/**
 * Parses a host record, and caches the result. Fields of the wrong type are treated as missing, because operators can
 * edit these KV keys by hand.
 */
export function parseHostRecord(stored: JsonObject | undefined): HostRecord {
	if (stored === undefined) return {};

	const record = parsedHostRecords.get(stored) ?? {
		certificate: parseStoredCertificate(asObject(stored["certificate"])),
		order: parseOpenOrder(asObject(stored["order"])),
		checkProblem: asString(stored["checkProblem"]),
		dnsProblem: asString(stored["dnsProblem"]),
		uncheckedAtMs: asNumber(stored["uncheckedAtMs"]),
		uncheckedOrders: asNumber(stored["uncheckedOrders"]),
		orderProblem: asString(stored["orderProblem"]),
		failures: asNumber(stored["failures"]),
		retryAtMs: asNumber(stored["retryAtMs"]),
		failedMs: asList(stored["failedMs"]).flatMap((each) => asNumber(each) ?? []),
		issuedFullAtMs: asNumber(stored["issuedFullAtMs"]),
	};

	parsedHostRecords.set(stored, record);
	return record;
}

function parseStoredCertificate(stored: JsonObject): StoredCertificate | undefined {
	const id = asString(stored["id"]);
	const time = (field: string) => asNumber(stored[field]) ?? 0;
	if (id === undefined) return undefined;

	return {
		id,
		notBeforeMs: time("notBeforeMs"),
		notAfterMs: time("notAfterMs"),
		renewAtMs: time("renewAtMs"),
		renewalId: asString(stored["renewalId"]),
		askAtMs: asNumber(stored["askAtMs"]),
	};
}

/**
 * Returns whether a value is a valid challenge token (RFC 8555 §8.1). This matters because tokens become part of the
 * balancer's configuration.
 */
export function isToken(value: unknown): value is string {
	return typeof value === "string" && /^[\w-]{16,256}$/.test(value);
}

function parseOpenOrder(stored: JsonObject): OpenOrder | undefined {
	const [url, sealedKey] = [asString(stored["url"]), asString(stored["sealedKey"])];
	if (url === undefined || sealedKey === undefined) return undefined;

	return {
		url,
		sealedKey,
		challenge: (["dns-01", "http-01"] as const).find((each) => each === stored["challenge"]),
		tokens: stored["tokens"] === undefined ? undefined : asList(stored["tokens"]).filter(isToken),
		startedMs: asNumber(stored["startedMs"]) ?? 0,
		resumeAtMs: asNumber(stored["resumeAtMs"]) ?? 0,
	};
}

export function parseOrderLimits(stored: JsonObject = {}): AccountLimits {
	return {
		ordersFullAtMs: asNumber(stored["ordersFullAtMs"]),
		domainsFullAtMs: asObject(stored["domainsFullAtMs"]),
		pausedUntilMs: asNumber(stored["pausedUntilMs"]),
		pauses: asNumber(stored["pauses"]),
		problem: asString(stored["problem"]),
	};
}

/**
 * Returns whether a balancer's local copy is from this CA and is newer than the certificate in the KV store, if there
 * is one. This happens after the agent has lost its data or restored a snapshot.
 */
export function isNewerThan(
	copy: OrderedCertificate | undefined,
	stored: StoredCertificate | undefined,
	caHash: string,
): boolean {
	if (copy?.authority !== caHash) return false;
	return stored === undefined || (copy.notBeforeMs > stored.notBeforeMs && copy.notAfterMs > stored.notAfterMs);
}
