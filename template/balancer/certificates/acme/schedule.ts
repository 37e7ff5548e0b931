/** Decides what to do next for a host, and how each outcome changes its records. All functions are pure. */

import type { Random } from "../../../../lib/env/index.ts";
import {
	afterIssue,
	allowedAtMs,
	dayMs,
	hourlyFailuresMax,
	hourMs,
	minuteMs,
	type OrderState,
	withDomainRefused,
	withOrder,
	withoutCertificate,
} from "../order-limits.ts";
import type { HostRecord, Limits, StoredCertificate } from "../order-records.ts";
import { hasWildcard } from "../subjects.ts";
import type { AcmeError, IssuedCertificate, RenewalWindow } from "./ca.ts";

export interface Step {
	readonly kind: "check" | "order" | "unchecked" | "resume" | "ask";
	readonly atMs: number;
}

/** The last check of a host. Only the balancer that ran the check knows about it. */
export interface LastCheck {
	readonly atMs: number;
	/** The number of consecutive failed checks; 0 if this one passed. */
	readonly failures: number;
}

/** The first checks are retried quickly and not reported, because the balancers may still be adding the host. */
const checkPausesMs = [200, 500, 1_000, 3_000, 10_000, 30_000];
export const unreportedChecks = 2;
const checkValidMs = 10 * minuteMs;
/** If the check keeps failing, orders are placed anyway after 1, 10 and 100 minutes, and then daily. */
const uncheckedPausesMs = [minuteMs, 9 * minuteMs, 90 * minuteMs, dayMs];
const failurePausesMs = [1, 4, 16, 60, 240, 720, 1_440].map((minutes) => minutes * minuteMs);
const outagePausesMs = [10_000, 30_000, minuteMs, 5 * minuteMs, 15 * minuteMs];
const providerPausesMs = [5_000, 15_000, 30_000, minuteMs, 2 * minuteMs, 5 * minuteMs];
const askPauseMs = 6 * hourMs;
const openOrderMsMax = dayMs;
/** If the CA still cannot find an order after this long, it has lost the order. */
const notFoundMsMax = 10 * minuteMs;

/** Returns the pause at `index`, or the last one if `index` is beyond the end. */
function pauseAt(pausesMs: readonly number[], index = 0): number {
	return pausesMs[Math.min(index, pausesMs.length - 1)] ?? 0;
}

/** Returns the next step for a host, and when it is due. */
export function nextStep(state: OrderState, check: LastCheck | undefined, nowMs: number): Step {
	const { certificate, order, retryAtMs = 0, uncheckedAtMs } = state.record;
	const { pausedUntilMs = 0 } = state.limits;
	if (order !== undefined) return { kind: "resume", atMs: Math.max(order.resumeAtMs, pausedUntilMs) };

	const dueMs = Math.max(certificate?.renewAtMs ?? 0, retryAtMs, pausedUntilMs, allowedAtMs(state));
	const { askAtMs = Number.POSITIVE_INFINITY, renewAtMs = 0 } = certificate ?? {};
	if (Math.max(askAtMs, nowMs) < renewAtMs) return { kind: "ask", atMs: Math.max(askAtMs, pausedUntilMs) };

	if (hasWildcard(state.host)) return { kind: "order", atMs: dueMs };
	if (check === undefined) return { kind: "check", atMs: dueMs };
	if (check.failures === 0) {
		const isCheckStillValid = Math.max(dueMs, nowMs) < check.atMs + checkValidMs;
		return { kind: isCheckStillValid ? "order" : "check", atMs: dueMs };
	}

	const checkMs = Math.max(dueMs, check.atMs + pauseAt(checkPausesMs, check.failures - 1));
	const uncheckedMs = Math.max(dueMs, uncheckedAtMs ?? Number.POSITIVE_INFINITY, allowedAtMs(state, false));
	return uncheckedMs < checkMs ? { kind: "unchecked", atMs: uncheckedMs } : { kind: "check", atMs: checkMs };
}

/**
 * Returns when to delete the records of a host that is no longer wanted. They are kept for as long as they limit its
 * orders.
 */
export function removalMs({ certificate, order, retryAtMs = 0, uncheckedAtMs = 0, failedMs }: HostRecord): number {
	const usedMs = Math.max(retryAtMs, uncheckedAtMs, failedMs?.at(-1) ?? 0, order?.resumeAtMs ?? 0);
	return Math.max(certificate?.notAfterMs ?? 0, usedMs + dayMs);
}

export function afterCheck(record: HostRecord, problem: string | undefined, nowMs: number): HostRecord {
	if (problem === undefined)
		return { ...record, checkProblem: undefined, orderProblem: record.failures ? record.orderProblem : undefined };
	return {
		...record,
		checkProblem: problem,
		dnsProblem: undefined,
		uncheckedAtMs: record.uncheckedAtMs ?? nowMs + pauseAt(uncheckedPausesMs),
	};
}

/** Returns when to retry the DNS provider. `failures` is the number of earlier consecutive failures. */
export function providerRetryMs(failures: number, { retryAtMs = 0 }: AcmeError, nowMs: number): number {
	return Math.max(retryAtMs, nowMs + pauseAt(providerPausesMs, failures));
}

/** Counts an order as failed before it is sent, so that the limits hold even if the balancer is killed. */
export function beforeOrder(state: OrderState, isChecked: boolean, nowMs: number): OrderState {
	const { failures = 0, uncheckedOrders = 0, failedMs = [] } = state.record;
	const pause = isChecked
		? { failures: failures + 1, retryAtMs: nowMs + pauseAt(failurePausesMs, failures) }
		: { uncheckedOrders: uncheckedOrders + 1, uncheckedAtMs: nowMs + pauseAt(uncheckedPausesMs, uncheckedOrders + 1) };

	const record = {
		...state.record,
		...pause,
		dnsProblem: undefined,
		failedMs: [...failedMs, nowMs].slice(-hourlyFailuresMax),
	};
	return { ...state, record, limits: withOrder(state, nowMs) };
}

/** Records a failed order. `before` is the host's record before the order was counted. */
export function afterFailure(state: OrderState, error: AcmeError, before: HostRecord, nowMs: number): OrderState {
	const { record } = state;
	const { scope, message, retryAtMs = 0 } = error;

	if (scope === "authority" && record.order === undefined) {
		// The host did not cause the outage, so its backoff does not grow.
		return { ...state, record: before, limits: afterOutage(withoutCertificate(state, nowMs), error, nowMs) };
	}

	const limits = scope === "authority" ? afterOutage(state.limits, error, nowMs) : withoutOutage(state.limits, nowMs);
	const mayStayOpen = scope === "authority" || scope === "pending";
	const openMsMax = error.type === "notFound" ? notFoundMsMax : openOrderMsMax;
	if (record.order !== undefined && mayStayOpen && nowMs < record.order.startedMs + openMsMax) {
		if (scope === "authority") return { ...state, limits };
		const pauseMs = Math.min(Math.max((nowMs - record.order.startedMs) / 4, minuteMs), 15 * minuteMs);
		const order = { ...record.order, resumeAtMs: Math.max(retryAtMs, nowMs + pauseMs) };
		return { ...state, limits, record: { ...record, order, orderProblem: message } };
	}

	const untilMs = Math.max(record.retryAtMs ?? 0, retryAtMs);
	const failedMs = [...(record.failedMs ?? []).slice(0, -1), nowMs];
	return {
		...state,
		record: { ...record, order: undefined, orderProblem: message, retryAtMs: untilMs, failedMs },
		limits:
			scope === "domain"
				? withDomainRefused({ ...state, limits }, untilMs, nowMs)
				: withoutCertificate({ ...state, limits }, nowMs),
	};
}

export function afterOutage(limits: Limits, { message, retryAtMs = 0 }: AcmeError, nowMs: number): Limits {
	const { pauses = 0, pausedUntilMs = 0 } = limits;
	// Requests that fail at the same time count as one failure.
	const pause =
		pausedUntilMs > nowMs
			? { pauses, untilMs: pausedUntilMs }
			: { pauses: pauses + 1, untilMs: nowMs + pauseAt(outagePausesMs, pauses) };
	return { ...limits, problem: message, pauses: pause.pauses, pausedUntilMs: Math.max(pause.untilMs, retryAtMs) };
}

/** Records that the CA is responding again. A pause that another request has just started is kept. */
export function withoutOutage(limits: Limits, nowMs: number): Limits {
	return (limits.pausedUntilMs ?? 0) > nowMs
		? limits
		: { ...limits, problem: undefined, pauses: undefined, pausedUntilMs: undefined };
}

/**
 * Returns the record of a host with a new certificate. It is renewed after two thirds of its lifetime, unless the CA
 * suggests another time.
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

	return { certificate, issuedFullAtMs: afterIssue({ ...record, certificate }, nowMs) };
}

/**
 * Chooses a random renewal time in the CA's window (RFC 9773 §4.2), and keeps that time for as long as the window
 * includes it.
 */
export function afterWindow(
	certificate: StoredCertificate,
	window: RenewalWindow | undefined,
	random: Random,
	nowMs: number,
): StoredCertificate {
	if (window === undefined) return { ...certificate, askAtMs: undefined };

	const { startMs, endMs, retryAtMs = nowMs + askPauseMs } = window;
	const { notBeforeMs, notAfterMs, renewAtMs } = certificate;
	const chosenMs = startMs <= renewAtMs && renewAtMs <= endMs ? renewAtMs : startMs + random.next() * (endMs - startMs);

	return {
		...certificate,
		renewAtMs: Math.round(Math.min(chosenMs, notAfterMs - (notAfterMs - notBeforeMs) / 10)),
		askAtMs: Math.min(Math.max(retryAtMs, nowMs + minuteMs), nowMs + dayMs),
	};
}

export function afterFailedWindowRequest(
	certificate: StoredCertificate,
	{ retryAtMs = 0 }: AcmeError,
	nowMs: number,
): StoredCertificate {
	return { ...certificate, askAtMs: Math.max(retryAtMs, nowMs + askPauseMs) };
}
