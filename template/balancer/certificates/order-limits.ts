/**
 * Keeps orders within Let's Encrypt's rate limits. Like theirs, each limit is a bucket that refills steadily, and its whole state is
 * the time at which it is full again.
 */
import { getDomain } from "tldts";
import { numberOf } from "../../../lib/json/json-object.ts";
import type { HostRecord, Limits } from "./order-records.ts";

export const minuteMs = 60_000;
export const hourMs = 60 * minuteMs;
export const dayMs = 24 * hourMs;

interface Bucket {
	readonly size: number;
	readonly refillMs: number;
}

/** Let's Encrypt allows 300 orders, and one more every 36 seconds. */
const orders: Bucket = { size: 250, refillMs: 40_000 };
/** Orders without a successful check use only a part of the bucket, so that wrong hosts do not delay right ones. */
const uncheckedOrders: Bucket = { ...orders, size: 50 };
/** New certificates below one registered domain. Renewals do not count. */
const domainCertificates: Bucket = { size: 50, refillMs: 202 * minuteMs };
/** Let's Encrypt allows five failed validations of a host in an hour. */
export const hourlyFailuresMax = 4;

/** One host, and all that limits its orders. */
export interface OrderState {
	readonly host: string;
	readonly record: HostRecord;
	readonly limits: Limits;
}

/** Certificates for one name. The bucket refills faster for short lifetimes, because these could not be renewed otherwise. */
function sameName({ certificate }: HostRecord): Bucket {
	const lifetimeMs = certificate === undefined ? dayMs * 90 : certificate.notAfterMs - certificate.notBeforeMs;
	return { size: 5, refillMs: Math.min(34 * hourMs, lifetimeMs / 3) };
}

function availableAtMs({ size, refillMs }: Bucket, fullAtMs = 0): number {
	return fullAtMs - (size - 1) * refillMs;
}

function spend({ refillMs }: Bucket, fullAtMs: number | undefined, nowMs: number): number {
	return Math.max(fullAtMs ?? 0, nowMs) + refillMs;
}

/** Returns the registered domain. Like Let's Encrypt, it counts the private part of the Public Suffix List, such as `duckdns.org`. */
export function registeredDomain(subject: string): string {
	const host = subject.replace(/^.*\*\./, "");
	return getDomain(host, { allowPrivateDomains: true, extractHostname: false }) ?? host;
}

function domainFullAtMs({ host, limits }: OrderState): number | undefined {
	return numberOf(limits.domainsFullAtMs?.[registeredDomain(host)]);
}

/** Returns when the rate limits allow the next order. */
export function allowedAtMs(state: OrderState, isChecked = true): number {
	const { record, limits } = state;
	return Math.max(
		availableAtMs(isChecked ? orders : uncheckedOrders, limits.ordersFullAtMs),
		record.certificate === undefined ? availableAtMs(domainCertificates, domainFullAtMs(state)) : 0,
		availableAtMs(sameName(record), record.issuedFullAtMs),
		(record.failedMs?.at(-hourlyFailuresMax) ?? -hourMs) + hourMs,
	);
}

/** Counts an order, and the certificate that it may lead to. */
export function withOrder(state: OrderState, nowMs: number): Limits {
	const limits = withDomain(state, spend(domainCertificates, domainFullAtMs(state), nowMs), nowMs);
	return { ...limits, ordersFullAtMs: spend(orders, limits.ordersFullAtMs, nowMs) };
}

/** Takes back the certificate of an order that has failed. */
export function withoutCertificate(state: OrderState, nowMs: number): Limits {
	return withDomain(state, (domainFullAtMs(state) ?? 0) - domainCertificates.refillMs, nowMs);
}

/** Allows no new certificate below the host's domain before a time that the authority has named. */
export function withDomainRefused(state: OrderState, untilMs: number, nowMs: number): Limits {
	return withDomain(state, untilMs - availableAtMs(domainCertificates), nowMs);
}

/** Returns the bucket of the host's name after `record.certificate` was issued. */
export function afterIssue(record: HostRecord, nowMs: number): number {
	return spend(sameName(record), record.issuedFullAtMs, nowMs);
}

function withDomain({ host, record, limits }: OrderState, fullAtMs: number, nowMs: number): Limits {
	if (record.certificate !== undefined) return limits;
	const entries = Object.entries({ ...limits.domainsFullAtMs, [registeredDomain(host)]: fullAtMs });
	return {
		...limits,
		domainsFullAtMs: Object.fromEntries(entries.filter(([, each]) => (numberOf(each) ?? 0) > nowMs)),
	};
}
