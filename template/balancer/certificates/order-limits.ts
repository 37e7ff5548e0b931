/**
 * Keeps orders within Let's Encrypt's rate limits. As at Let's Encrypt, each limit is a bucket that refills steadily. A
 * bucket's entire state is the time at which it will be full again.
 */
import { getDomain } from "tldts";
import { asNumber } from "../../../lib/json/json-object.ts";
import type { HostRecord, Limits } from "./order-records.ts";

export const minuteMs = 60_000;
export const hourMs = 60 * minuteMs;
export const dayMs = 24 * hourMs;

interface Bucket {
	readonly size: number;
	readonly refillMs: number;
}

/** Let's Encrypt allows a burst of 300 orders, and one more every 36 seconds. */
const orders: Bucket = { size: 250, refillMs: 40_000 };
/**
 * Orders without a successful check may use only part of the bucket, so that misconfigured hosts do not delay working
 * ones.
 */
const uncheckedOrders: Bucket = { ...orders, size: 50 };
/** The limit on new certificates under one registered domain. Renewals do not count. */
const domainCertificates: Bucket = { size: 50, refillMs: 202 * minuteMs };
/** Let's Encrypt allows five failed validations per host per hour. */
export const hourlyFailuresMax = 4;

/** A host, and all the state that limits its orders. */
export interface OrderState {
	readonly host: string;
	readonly record: HostRecord;
	readonly limits: Limits;
}

/**
 * Returns the limit on certificates for one name. The bucket refills faster for short-lived certificates, which could
 * not be renewed otherwise.
 */
function sameNameBucket({ certificate }: HostRecord): Bucket {
	const lifetimeMs = certificate === undefined ? dayMs * 90 : certificate.notAfterMs - certificate.notBeforeMs;
	return { size: 5, refillMs: Math.min(34 * hourMs, lifetimeMs / 3) };
}

function availableAtMs({ size, refillMs }: Bucket, fullAtMs = 0): number {
	return fullAtMs - (size - 1) * refillMs;
}

function spend({ refillMs }: Bucket, fullAtMs: number | undefined, nowMs: number): number {
	return Math.max(fullAtMs ?? 0, nowMs) + refillMs;
}

/**
 * Returns the registered domain. Like Let's Encrypt, it uses the private section of the Public Suffix List too, such as
 * `duckdns.org`.
 */
export function registeredDomain(subject: string): string {
	const host = subject.replace(/^.*\*\./, "");
	return getDomain(host, { allowPrivateDomains: true, extractHostname: false }) ?? host;
}

function domainFullAtMs({ host, limits }: OrderState): number | undefined {
	return asNumber(limits.domainsFullAtMs?.[registeredDomain(host)]);
}

/** Returns when the rate limits allow the next order. */
export function allowedAtMs(state: OrderState, isChecked = true): number {
	const { record, limits } = state;
	return Math.max(
		availableAtMs(isChecked ? orders : uncheckedOrders, limits.ordersFullAtMs),
		record.certificate === undefined ? availableAtMs(domainCertificates, domainFullAtMs(state)) : 0,
		availableAtMs(sameNameBucket(record), record.issuedFullAtMs),
		(record.failedMs?.at(-hourlyFailuresMax) ?? -hourMs) + hourMs,
	);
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

/** Returns the new state of the host's same-name bucket after `record.certificate` was issued. */
export function afterIssue(record: HostRecord, nowMs: number): number {
	return spend(sameNameBucket(record), record.issuedFullAtMs, nowMs);
}

function withDomain({ host, record, limits }: OrderState, fullAtMs: number, nowMs: number): Limits {
	if (record.certificate !== undefined) return limits;
	const entries = Object.entries({ ...limits.domainsFullAtMs, [registeredDomain(host)]: fullAtMs });
	return {
		...limits,
		domainsFullAtMs: Object.fromEntries(entries.filter(([, each]) => (asNumber(each) ?? 0) > nowMs)),
	};
}
