/**
 * Keeps orders within Let's Encrypt's rate limits. As at Let's Encrypt, each limit is a token bucket: every use takes
 * one token, and tokens are added back at a steady rate. The only state that is stored for a bucket is the time at
 * which it will be full again (`fullAtMs`).
 */
import { getDomain } from "tldts";
import { asNumber } from "../../../lib/json/json-object.ts";
import type { HostRecord, Limits } from "./order-records.ts";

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
const orders: Bucket = { size: 250, refillMs: 40_000 };
/**
 * An order is "unchecked" if its host has failed our reachability check. Such orders may use only part of the order
 * bucket, so that misconfigured hosts do not delay working ones.
 */
const uncheckedOrders: Bucket = { ...orders, size: 50 };
/** The limit on new certificates under one registered domain. Renewals do not count. */
const domainCertificates: Bucket = { size: 50, refillMs: 202 * minuteMs };
/**
 * The limit on failed orders per host per hour. It stays below the five failed validations that Let's Encrypt allows.
 */
export const hourlyFailuresMax = 4;

/** A host, and all the state that limits its orders. */
export interface OrderState {
	readonly host: string;
	readonly record: HostRecord;
	readonly limits: Limits;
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

	const orderLimitEndMs = availableAtMs(isChecked ? orders : uncheckedOrders, limits.ordersFullAtMs);
	const domainLimitEndMs = isRenewal ? 0 : availableAtMs(domainCertificates, domainFullAtMs(state));
	const sameNameLimitEndMs = availableAtMs(sameNameBucket(record), record.issuedFullAtMs);

	// The hourly limit ends when the oldest of the failures that reached it is an hour old.
	const oldestFailureAtMs = record.failedMs?.at(-hourlyFailuresMax);
	const failureLimitEndMs = oldestFailureAtMs === undefined ? 0 : oldestFailureAtMs + hourMs;

	return Math.max(orderLimitEndMs, domainLimitEndMs, sameNameLimitEndMs, failureLimitEndMs);
}

/** Counts an order against the limits, along with the certificate that it may produce. */
export function withOrder(state: OrderState, nowMs: number): Limits {
	const limits = withDomain(state, spend(domainCertificates, domainFullAtMs(state), nowMs), nowMs);
	return { ...limits, ordersFullAtMs: spend(orders, limits.ordersFullAtMs, nowMs) };
}

/** Refunds the certificate that was counted for a failed order. */
export function withoutCertificate(state: OrderState, nowMs: number): Limits {
	return withDomain(state, (domainFullAtMs(state) ?? 0) - domainCertificates.refillMs, nowMs);
}

/** Blocks new certificates under the host's domain until the time that the CA specified. */
export function withDomainRefused(state: OrderState, untilMs: number, nowMs: number): Limits {
	return withDomain(state, untilMs - availableAtMs(domainCertificates), nowMs);
}

/**
 * Counts the newly issued `record.certificate` against the limit on certificates for one name. Returns the new value
 * for `issuedFullAtMs`.
 */
export function afterIssue(record: HostRecord, nowMs: number): number {
	return spend(sameNameBucket(record), record.issuedFullAtMs, nowMs);
}

/**
 * Updates the bucket of the host's registered domain, and drops the buckets that are full again. Renewals do not count
 * against this limit, so they change nothing.
 */
function withDomain({ host, record, limits }: OrderState, fullAtMs: number, nowMs: number): Limits {
	if (record.certificate !== undefined) return limits;

	const entries = Object.entries({ ...limits.domainsFullAtMs, [registeredDomain(host)]: fullAtMs });
	return {
		...limits,
		domainsFullAtMs: Object.fromEntries(entries.filter(([, each]) => (asNumber(each) ?? 0) > nowMs)),
	};
}
