import { asList, asNumber, asObject, asString, type JsonObject } from "../../../lib/json/json-object.ts";
import type { OrderedCertificate } from "./copies.ts";

/** Describes a stored certificate. */
export interface StoredCertificate {
	readonly id: string;
	readonly notBeforeMs: number;
	readonly notAfterMs: number;
	readonly renewAtMs: number;
	/** The certificate's ID for ACME renewal information (ARI), and when to request that information. */
	readonly renewalId?: string | undefined;
	readonly askAtMs?: number | undefined;
}

/** An order that the CA has accepted. It is stored so that another balancer can finish it. */
export interface OpenOrder {
	readonly url: string;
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
	/** Why the host fails the check that precedes an order. */
	readonly checkProblem?: string | undefined;
	/** Why the challenge's DNS records cannot be published. Nothing is ordered while this is set. */
	readonly dnsProblem?: string | undefined;
	/** When to order even though the check fails, and how many such orders were placed. */
	readonly uncheckedAtMs?: number | undefined;
	readonly uncheckedOrders?: number | undefined;
	readonly orderProblem?: string | undefined;
	/** The number of orders that failed after a successful check, and the earliest time of the next order. */
	readonly failures?: number | undefined;
	readonly retryAtMs?: number | undefined;
	/** The times of the most recent orders that produced no certificate. */
	readonly failedMs?: readonly number[] | undefined;
	/** The state of the rate-limit bucket for certificates with this name (see order-limits.ts). */
	readonly issuedFullAtMs?: number | undefined;
}

/** The state of the account at one CA. */
export interface Limits {
	/**
	 * The state of the rate-limit buckets for orders, and for new certificates by registered domain (see
	 * order-limits.ts).
	 */
	readonly ordersFullAtMs?: number | undefined;
	readonly domainsFullAtMs?: JsonObject | undefined;
	/** No request is sent before this time, because the CA is down or has asked us to wait. */
	readonly pausedUntilMs?: number | undefined;
	readonly pauses?: number | undefined;
	readonly problem?: string | undefined;
}

const hostRecords = new WeakMap<JsonObject, HostRecord>();

/**
 * Parses a host record. Fields of the wrong type are treated as missing, because operators can write these keys too.
 */
export function parseHostRecord(stored: JsonObject | undefined): HostRecord {
	if (stored === undefined) return {};

	const record = hostRecords.get(stored) ?? {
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

	hostRecords.set(stored, record);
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

export function parseOrderLimits(stored: JsonObject = {}): Limits {
	return {
		ordersFullAtMs: asNumber(stored["ordersFullAtMs"]),
		domainsFullAtMs: asObject(stored["domainsFullAtMs"]),
		pausedUntilMs: asNumber(stored["pausedUntilMs"]),
		pauses: asNumber(stored["pauses"]),
		problem: asString(stored["problem"]),
	};
}

/**
 * Returns whether a balancer's copy is newer than the stored certificate. This happens after the agent has lost its
 * data or restored a snapshot.
 */
export function isNewerThan(
	copy: OrderedCertificate | undefined,
	stored: StoredCertificate | undefined,
	ca: string,
): boolean {
	if (copy?.authority !== ca) return false;
	return stored === undefined || (copy.notBeforeMs > stored.notBeforeMs && copy.notAfterMs > stored.notAfterMs);
}
