/**
 * Decides what to do next to get or renew a host's certificate, and how each outcome changes the host's records. All
 * functions are pure.
 */

import type { Random } from "../../../lib/env/index.ts";
import {
	allowedAtMs,
	blockDomainUntil,
	chargeOrder,
	chargeSameNameLimit,
	dayMs,
	hourlyFailuresMax,
	hourMs,
	minuteMs,
	type OrderState,
	refundCertificate,
} from "../order-limits.ts";
import type { AccountLimits, HostRecord, StoredCertificate } from "../order-records.ts";
import { hasWildcard } from "../subjects.ts";
import type { AcmeError, IssuedCertificate, RenewalWindow } from "./ca.ts";

export interface Step {
	/**
	 * - `check`: tests whether HTTP requests for the host reach a balancer.
	 * - `order`: orders a certificate for a host that has passed the check, or does not need it.
	 * - `order-unchecked`: orders a certificate even though the check keeps failing. Some networks cannot reach their own
	 *   public address, so the CA may succeed where the check fails.
	 * - `resume`: continues an order that was started earlier.
	 * - `fetch-renewal-info`: fetches the time at which the CA suggests renewing the certificate.
	 */
	readonly kind: "check" | "order" | "order-unchecked" | "resume" | "fetch-renewal-info";
	/** When the step is due. */
	readonly atMs: number;
}

/** The last reachability check of a host. It is kept only in the memory of the balancer that ran the check. */
export interface LastCheck {
	readonly atMs: number;
	/** The number of consecutive failed checks; 0 if this one passed. */
	readonly failures: number;
}

/**
 * The pauses after consecutive failed checks. The first ones are short, because the balancers may still be adding the
 * host.
 */
const checkPausesMs = [200, 500, 1_000, 3_000, 10_000, 30_000];
/** For the same reason, this many failed checks are not reported. */
export const unreportedChecks = 2;
/** How long a successful check allows orders. */
const checkValidMs = 10 * minuteMs;
/** If the check keeps failing, orders are placed anyway after 1, 10 and 100 minutes, and then daily. */
const uncheckedPausesMs = [minuteMs, 9 * minuteMs, 90 * minuteMs, dayMs];
/**
 * A service's domain that fails the check is checked again at the longest of these intervals that is at most a tenth of
 * its age. Each interval divides the next, so that thousands of domains wake the balancer only once.
 */
const domainIntervalsMs = [5_000, 30_000, minuteMs, 5 * minuteMs, 10 * minuteMs, 30 * minuteMs];
const failedOrderPausesMs = [1, 4, 16, 60, 240, 720, 1_440].map((minutes) => minutes * minuteMs);
const caOutagePausesMs = [10_000, 30_000, minuteMs, 5 * minuteMs, 15 * minuteMs];
const dnsProviderPausesMs = [5_000, 15_000, 30_000, minuteMs, 2 * minuteMs, 5 * minuteMs];
const renewalInfoIntervalMs = 6 * hourMs;
/** An order that is still unfinished after this long counts as failed. */
const openOrderMsMax = dayMs;
/** If the CA still cannot find an order after this long, it has lost the order. */
const notFoundMsMax = 10 * minuteMs;

/** Returns the pause at `index`, or the last one if `index` is beyond the end. */
function pauseAt(pausesMs: readonly number[], index = 0): number {
	return pausesMs[Math.min(index, pausesMs.length - 1)] ?? 0;
}

/**
 * Returns the next step for a host, and when it is due. `addedAtMs` is set for a domain that was given to a service,
 * which is never ordered without a successful check.
 */
export function nextStep(state: OrderState, check: LastCheck | undefined, nowMs: number, addedAtMs?: number): Step {
	const { certificate, order, retryAtMs = 0, uncheckedAtMs } = state.record;
	const { pausedUntilMs = 0 } = state.limits;
	if (order !== undefined) return { kind: "resume", atMs: Math.max(order.resumeAtMs, pausedUntilMs) };

	// Until the renewal is due, keep fetching the CA's renewal information, which may move the renewal time.
	const { askAtMs = Number.POSITIVE_INFINITY, renewAtMs = 0 } = certificate ?? {};
	const isFetchBeforeRenewal = Math.max(askAtMs, nowMs) < renewAtMs;
	if (isFetchBeforeRenewal) return { kind: "fetch-renewal-info", atMs: Math.max(askAtMs, pausedUntilMs) };

	if (addedAtMs !== undefined && check !== undefined && check.failures > 0)
		return { kind: "check", atMs: Math.max(renewAtMs, nextDomainCheckMs(state.record, check, addedAtMs)) };

	// Wildcards are validated by DNS, so they need no HTTP check.
	const dueMs = Math.max(certificate?.renewAtMs ?? 0, retryAtMs, pausedUntilMs, allowedAtMs(state));
	if (hasWildcard(state.host)) return { kind: "order", atMs: dueMs };

	if (check === undefined) return { kind: "check", atMs: dueMs };
	if (check.failures === 0) {
		const isCheckStillValid = Math.max(dueMs, nowMs) < check.atMs + checkValidMs;
		return { kind: isCheckStillValid ? "order" : "check", atMs: dueMs };
	}

	// The last check has failed. Either repeat it or order anyway, whichever is due first.
	const isChecked = false;
	const checkMs = Math.max(dueMs, check.atMs + pauseAt(checkPausesMs, check.failures - 1));
	const uncheckedMs = Math.max(dueMs, uncheckedAtMs ?? Number.POSITIVE_INFINITY, allowedAtMs(state, isChecked));
	return uncheckedMs < checkMs ? { kind: "order-unchecked", atMs: uncheckedMs } : { kind: "check", atMs: checkMs };
}

function nextDomainCheckMs({ checkProblem }: HostRecord, { atMs, failures }: LastCheck, addedAtMs: number): number {
	if (checkProblem === undefined && failures <= unreportedChecks) return atMs + pauseAt(checkPausesMs, failures - 1);

	const intervalMs =
		domainIntervalsMs.findLast((each) => each <= (atMs - addedAtMs) / 10) ?? pauseAt(domainIntervalsMs);
	return (Math.floor(atMs / intervalMs) + 1) * intervalMs;
}

/**
 * Returns when to delete the record of a host that no longer needs a certificate. It is kept until the certificate has
 * expired and a day after the last order activity, so that removing and re-adding a route does not reset its rate
 * limits.
 */
export function recordRemovalAtMs({
	certificate,
	order,
	retryAtMs = 0,
	uncheckedAtMs = 0,
	failedMs,
}: HostRecord): number {
	const lastActivityMs = Math.max(retryAtMs, uncheckedAtMs, failedMs?.at(-1) ?? 0, order?.resumeAtMs ?? 0);
	return Math.max(certificate?.notAfterMs ?? 0, lastActivityMs + dayMs);
}

/** Returns the host's record after a reachability check; `problem` is undefined if the check passed. */
export function afterCheck(record: HostRecord, problem: string | undefined, nowMs: number): HostRecord {
	if (problem === undefined) {
		// Keep the last order's problem only if an order has failed despite a passing check. Otherwise it had the same
		// cause as the failing check, which is now fixed.
		const orderProblem = record.failures ? record.orderProblem : undefined;
		return { ...record, checkProblem: undefined, orderProblem };
	}

	return {
		...record,
		checkProblem: problem,
		dnsProblem: undefined,
		uncheckedAtMs: record.uncheckedAtMs ?? nowMs + pauseAt(uncheckedPausesMs),
	};
}

/** Returns when to retry the DNS provider. `failures` is the number of earlier consecutive failures. */
export function providerRetryMs(failures: number, { retryAtMs = 0 }: AcmeError, nowMs: number): number {
	return Math.max(retryAtMs, nowMs + pauseAt(dnsProviderPausesMs, failures));
}

/**
 * Counts an order as failed before it is sent, so that the backoff and the rate limits hold even if the balancer is
 * killed. `afterCertificate` clears the failure if the order succeeds. `isChecked` is false if the host has failed its
 * reachability check.
 */
export function beforeOrder(state: OrderState, isChecked: boolean, nowMs: number): OrderState {
	const { failures = 0, uncheckedOrders = 0, failedMs = [] } = state.record;
	const backoff = isChecked
		? { failures: failures + 1, retryAtMs: nowMs + pauseAt(failedOrderPausesMs, failures) }
		: { uncheckedOrders: uncheckedOrders + 1, uncheckedAtMs: nowMs + pauseAt(uncheckedPausesMs, uncheckedOrders + 1) };

	const record = {
		...state.record,
		...backoff,
		dnsProblem: undefined,
		failedMs: [...failedMs, nowMs].slice(-hourlyFailuresMax),
	};
	return { ...state, record, limits: chargeOrder(state, nowMs) };
}

/**
 * Returns the state after an order has run into an error. `before` is the host's record from before `beforeOrder`
 * counted the order as failed.
 */
export function afterFailure(state: OrderState, error: AcmeError, before: HostRecord, nowMs: number): OrderState {
	const { record } = state;
	const { scope, message, retryAtMs = 0 } = error;

	if (scope === "ca" && record.order === undefined) {
		// The CA failed before it created the order. That is not the host's doing, so restore its record, and its backoff
		// does not grow.
		return { ...state, record: before, limits: afterOutage(refundCertificate(state, nowMs), error, nowMs) };
	}

	const limits = scope === "ca" ? afterOutage(state.limits, error, nowMs) : clearOutage(state.limits, nowMs);

	// After a temporary error, keep the order open and resume it later, unless it is too old.
	const isTemporary = scope === "ca" || scope === "pending";
	const openMsMax = error.type === "notFound" ? notFoundMsMax : openOrderMsMax;
	if (record.order !== undefined && isTemporary && nowMs < record.order.startedMs + openMsMax) {
		// The account-wide pause in `limits` already delays the next attempt.
		if (scope === "ca") return { ...state, limits };

		const ageMs = nowMs - record.order.startedMs;
		const pauseMs = Math.min(Math.max(ageMs / 4, minuteMs), 15 * minuteMs);
		const order = { ...record.order, resumeAtMs: Math.max(retryAtMs, nowMs + pauseMs) };
		return { ...state, limits, record: { ...record, order, orderProblem: message } };
	}

	// The order has failed permanently. `beforeOrder` has already counted it, so only correct the time of that failure.
	const untilMs = Math.max(record.retryAtMs ?? 0, retryAtMs);
	const failedMs = [...(record.failedMs ?? []).slice(0, -1), nowMs];
	return {
		...state,
		record: { ...record, order: undefined, orderProblem: message, retryAtMs: untilMs, failedMs },
		limits:
			scope === "domain"
				? blockDomainUntil({ ...state, limits }, untilMs, nowMs)
				: refundCertificate({ ...state, limits }, nowMs),
	};
}

/** Pauses all requests to the CA after an error that affects every host. */
export function afterOutage(
	limits: AccountLimits,
	{ message, retryAtMs = 0 }: AcmeError,
	nowMs: number,
): AccountLimits {
	const { pauses = 0, pausedUntilMs = 0 } = limits;
	// Errors during a pause come from requests that were already running, so they do not lengthen the backoff.
	const isPaused = pausedUntilMs > nowMs;
	const untilMs = isPaused ? pausedUntilMs : nowMs + pauseAt(caOutagePausesMs, pauses);

	return {
		...limits,
		problem: message,
		pauses: isPaused ? pauses : pauses + 1,
		pausedUntilMs: Math.max(untilMs, retryAtMs),
	};
}

/** Records that the CA is responding again. A pause that another request has just started is kept. */
export function clearOutage(limits: AccountLimits, nowMs: number): AccountLimits {
	return (limits.pausedUntilMs ?? 0) > nowMs
		? limits
		: { ...limits, problem: undefined, pauses: undefined, pausedUntilMs: undefined };
}

/**
 * Returns the record of a host that has a new certificate, without any earlier failures. The certificate is renewed
 * after two thirds of its lifetime, unless the CA later suggests another time.
 */
export function afterCertificate(record: HostRecord, id: string, issued: IssuedCertificate, nowMs: number): HostRecord {
	const { notBeforeMs, notAfterMs, renewalId } = issued;
	const renewAtMs = Math.round(notBeforeMs + ((notAfterMs - notBeforeMs) * 2) / 3);

	const certificate = {
		id,
		notBeforeMs,
		notAfterMs,
		renewAtMs,
		renewalId,
		askAtMs: renewalId === undefined ? undefined : nowMs,
	};

	return { certificate, issuedFullAtMs: chargeSameNameLimit({ ...record, certificate }, nowMs) };
}

/**
 * Chooses a random renewal time within the window that the CA suggests (RFC 9773 §4.2). The current renewal time is
 * kept if the window includes it. `window` is undefined if the CA offers no renewal information.
 */
export function afterRenewalWindow(
	certificate: StoredCertificate,
	window: RenewalWindow | undefined,
	random: Random,
	nowMs: number,
): StoredCertificate {
	if (window === undefined) return { ...certificate, askAtMs: undefined };

	const { startMs, endMs, retryAtMs = nowMs + renewalInfoIntervalMs } = window;
	const { notBeforeMs, notAfterMs, renewAtMs } = certificate;
	const isInWindow = startMs <= renewAtMs && renewAtMs <= endMs;
	const chosenMs = isInWindow ? renewAtMs : startMs + random.next() * (endMs - startMs);
	// Whatever the CA suggests, leave a tenth of the lifetime for retries.
	const latestMs = notAfterMs - (notAfterMs - notBeforeMs) / 10;

	return {
		...certificate,
		renewAtMs: Math.round(Math.min(chosenMs, latestMs)),
		askAtMs: Math.min(Math.max(retryAtMs, nowMs + minuteMs), nowMs + dayMs),
	};
}

export function afterFailedWindowRequest(
	certificate: StoredCertificate,
	{ retryAtMs = 0 }: AcmeError,
	nowMs: number,
): StoredCertificate {
	return { ...certificate, askAtMs: Math.max(retryAtMs, nowMs + renewalInfoIntervalMs) };
}
