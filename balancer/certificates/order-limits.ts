/**
 * Keeps orders within Let's Encrypt's rate limits. As at Let's Encrypt, each limit is a token bucket: every use takes
 * one token, and tokens are added back at a steady rate. The only state that is stored for a bucket is the time at
 * which it will be full again (`fullAtMs`).
 */
import { getDomain } from "tldts";
import { asNumber } from "../../lib/json/json-object.ts";
import type { AccountLimits, HostRecord } from "./order-records.ts";

export const minuteMs = 60_000;
export const hourMs = 60 * minuteMs;
export const dayMs = 24 * hourMs;

interface Bucket {
	readonly size: number;
	/** How long it takes to get one token back. */
	readonly refillMs: number;
}

/**
 * The limit on all orders. It stays below that of Let's Encrypt, which allows a burst of 300 orders, and one more every
 * 36 seconds.
 */
const orderBucket: Bucket = { size: 250, refillMs: 40_000 };
/**
 * An order is "unchecked" if its host has failed our reachability check. Such orders may use only part of the order
 * bucket, so that misconfigured hosts do not delay working ones.
 */
const uncheckedOrderBucket: Bucket = { ...orderBucket, size: 50 };
/** The limit on new certificates under one registered domain. Renewals do not count. */
const domainBucket: Bucket = { size: 50, refillMs: 202 * minuteMs };
/**
 * The limit on failed orders per host per hour. It stays below the five failed validations that Let's Encrypt allows.
 */
export const hourlyFailuresMax = 4;

/** A host, and all the state that limits its orders. */
export interface OrderState {
	readonly host: string;
	readonly record: HostRecord;
	readonly limits: AccountLimits;
}

/**
 * Returns the limit on certificates for one name. The bucket refills faster for short-lived certificates, because the
 * normal rate would be too slow to renew them in time.
 */
function sameNameBucket({ certificate }: HostRecord): Bucket {
	const lifetimeMs = certificate === undefined ? dayMs * 90 : certificate.notAfterMs - certificate.notBeforeMs;
	return { size: 5, refillMs: Math.min(34 * hourMs, lifetimeMs / 3) };
}

/** Returns the earliest time at which a bucket has at least one token. */
function availableAtMs({ size, refillMs }: Bucket, fullAtMs = 0): number {
	return fullAtMs - (size - 1) * refillMs;
}

/** Takes one token from a bucket, and returns the new time at which the bucket will be full. */
function spend({ refillMs }: Bucket, fullAtMs: number | undefined, nowMs: number): number {
	return Math.max(fullAtMs ?? 0, nowMs) + refillMs;
}

/**
 * Returns the registered domain, such as `example.co.uk` for `shop.example.co.uk`. Like Let's Encrypt, it also uses the
 * private section of the Public Suffix List, which has entries such as `duckdns.org`.
 */
export function registeredDomain(subject: string): string {
	const host = subject.replace(/^.*\*\./, "");
	return getDomain(host, { allowPrivateDomains: true, extractHostname: false }) ?? host;
}

function domainFullAtMs({ host, limits }: OrderState): number | undefined {
	return asNumber(limits.domainsFullAtMs?.[registeredDomain(host)]);
}

/**
 * Returns when the rate limits allow the next order. `isChecked` is false for a host that has failed its reachability
 * check.
 */
export function allowedAtMs(state: OrderState, isChecked = true): number {
	const { record, limits } = state;
	const isRenewal = record.certificate !== undefined;

	const orderLimitEndMs = availableAtMs(isChecked ? orderBucket : uncheckedOrderBucket, limits.ordersFullAtMs);
	const domainLimitEndMs = isRenewal ? 0 : availableAtMs(domainBucket, domainFullAtMs(state));
	const sameNameLimitEndMs = availableAtMs(sameNameBucket(record), record.issuedFullAtMs);

	// The hourly limit ends when the oldest of the failures that reached it is an hour old.
	const oldestFailureAtMs = record.failedMs?.at(-hourlyFailuresMax);
	const failureLimitEndMs = oldestFailureAtMs === undefined ? 0 : oldestFailureAtMs + hourMs;

	return Math.max(orderLimitEndMs, domainLimitEndMs, sameNameLimitEndMs, failureLimitEndMs);
}

/** Counts an order against the limits, along with the certificate that it may produce. */
export function chargeOrder(state: OrderState, nowMs: number): AccountLimits {
	const limits = setDomainFullAt(state, spend(domainBucket, domainFullAtMs(state), nowMs), nowMs);
	return { ...limits, ordersFullAtMs: spend(orderBucket, limits.ordersFullAtMs, nowMs) };
}

/** Refunds the certificate that was counted for a failed order. */
export function refundCertificate(state: OrderState, nowMs: number): AccountLimits {
	return setDomainFullAt(state, (domainFullAtMs(state) ?? 0) - domainBucket.refillMs, nowMs);
}

/** Blocks new certificates under the host's domain until the time that the CA specified. */
export function blockDomainUntil(state: OrderState, untilMs: number, nowMs: number): AccountLimits {
	return setDomainFullAt(state, untilMs - availableAtMs(domainBucket), nowMs);
}

/**
 * Counts the newly issued `record.certificate` against the limit on certificates for one name. Returns the new value
 * for `issuedFullAtMs`.
 */
export function chargeSameNameLimit(record: HostRecord, nowMs: number): number {
	return spend(sameNameBucket(record), record.issuedFullAtMs, nowMs);
}

/**
 * Updates the bucket of the host's registered domain, and drops the buckets that are full again. Renewals do not count
 * against this limit, so they change nothing.
 */
function setDomainFullAt({ host, record, limits }: OrderState, fullAtMs: number, nowMs: number): AccountLimits {
	if (record.certificate !== undefined) return limits;

	const entries = Object.entries({ ...limits.domainsFullAtMs, [registeredDomain(host)]: fullAtMs });
	return {
		...limits,
		domainsFullAtMs: Object.fromEntries(entries.filter(([, each]) => (asNumber(each) ?? 0) > nowMs)),
	};
}
