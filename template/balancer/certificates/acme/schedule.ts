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

/** The last check of a host, which only the balancer that made it knows. */
export interface LastCheck {
	readonly atMs: number;
	/** Failed checks in a row; 0 if it passed. */
	readonly failures: number;
}

/** The first checks are repeated quickly and not reported, because the balancers may still be adding the host. */
const checkPausesMs = [200, 500, 1_000, 3_000, 10_000, 30_000];
export const unreportedChecks = 2;
const checkValidMs = 10 * minuteMs;
/** Orders without a successful check follow after 1, 10 and 100 minutes, and then daily. */
const uncheckedPausesMs = [minuteMs, 9 * minuteMs, 90 * minuteMs, dayMs];
const failurePausesMs = [1, 4, 16, 60, 240, 720, 1_440].map((minutes) => minutes * minuteMs);
const outagePausesMs = [10_000, 30_000, minuteMs, 5 * minuteMs, 15 * minuteMs];
const providerPausesMs = [5_000, 15_000, 30_000, minuteMs, 2 * minuteMs, 5 * minuteMs];
const askPauseMs = 6 * hourMs;
const openOrderMsMax = dayMs;
/** A CA that does not know an order after this time has lost it. */
const notFoundMsMax = 10 * minuteMs;

function nth(pausesMs: readonly number[], index = 0): number {
	return pausesMs[Math.min(index, pausesMs.length - 1)] ?? 0;
}

export function nextStep(state: OrderState, check: LastCheck | undefined, nowMs: number): Step {
	const { certificate, order, retryAtMs = 0, uncheckedAtMs } = state.record;
	const { pausedUntilMs = 0 } = state.limits;
	if (order !== undefined) return { kind: "resume", atMs: Math.max(order.resumeAtMs, pausedUntilMs) };
	const dueMs = Math.max(certificate?.renewAtMs ?? 0, retryAtMs, pausedUntilMs, allowedAtMs(state));
	const { askAtMs = Number.POSITIVE_INFINITY, renewAtMs = 0 } = certificate ?? {};
	if (Math.max(askAtMs, nowMs) < renewAtMs) return { kind: "ask", atMs: Math.max(askAtMs, pausedUntilMs) };
	if (hasWildcard(state.host)) return { kind: "order", atMs: dueMs };
	if (check === undefined) return { kind: "check", atMs: dueMs };
	if (check.failures === 0)
		return { kind: Math.max(dueMs, nowMs) < check.atMs + checkValidMs ? "order" : "check", atMs: dueMs };
	const checkMs = Math.max(dueMs, check.atMs + nth(checkPausesMs, check.failures - 1));
	const uncheckedMs = Math.max(dueMs, uncheckedAtMs ?? Number.POSITIVE_INFINITY, allowedAtMs(state, false));
	return uncheckedMs < checkMs ? { kind: "unchecked", atMs: uncheckedMs } : { kind: "check", atMs: checkMs };
}

/** Returns when the records of a host that is not wanted are deleted. They stay for as long as they limit its orders. */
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
		uncheckedAtMs: record.uncheckedAtMs ?? nowMs + nth(uncheckedPausesMs),
	};
}

/** Returns when to try the DNS provider again. `failures` counts the earlier ones in a row. */
export function providerRetryMs(failures: number, { retryAtMs = 0 }: AcmeError, nowMs: number): number {
	return Math.max(retryAtMs, nowMs + nth(providerPausesMs, failures));
}

/** Counts an order as failed before it is sent, so that the limits also hold if the balancer is killed. */
export function beforeOrder(state: OrderState, isChecked: boolean, nowMs: number): OrderState {
	const { failures = 0, uncheckedOrders = 0, failedMs = [] } = state.record;
	const pause = isChecked
		? { failures: failures + 1, retryAtMs: nowMs + nth(failurePausesMs, failures) }
		: { uncheckedOrders: uncheckedOrders + 1, uncheckedAtMs: nowMs + nth(uncheckedPausesMs, uncheckedOrders + 1) };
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
		// An outage is not the host's fault, so its pauses do not grow.
		return { ...state, record: before, limits: afterOutage(withoutCertificate(state, nowMs), error, nowMs) };
	}
	const limits = scope === "authority" ? afterOutage(state.limits, error, nowMs) : withoutOutage(state.limits, nowMs);
	if (
		record.order !== undefined &&
		(scope === "authority" || scope === "pending") &&
		nowMs < record.order.startedMs + (error.type === "notFound" ? notFoundMsMax : openOrderMsMax)
	) {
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
	// Requests that fail together count once.
	const pause =
		pausedUntilMs > nowMs
			? { pauses, untilMs: pausedUntilMs }
			: { pauses: pauses + 1, untilMs: nowMs + nth(outagePausesMs, pauses) };
	return { ...limits, problem: message, pauses: pause.pauses, pausedUntilMs: Math.max(pause.untilMs, retryAtMs) };
}

/** Records that the authority answers. A pause that another request has just caused stays. */
export function withoutOutage(limits: Limits, nowMs: number): Limits {
	return (limits.pausedUntilMs ?? 0) > nowMs
		? limits
		: { ...limits, problem: undefined, pauses: undefined, pausedUntilMs: undefined };
}

/** Returns the record of a host with a new certificate, which is renewed after two thirds of its lifetime unless the authority knows better. */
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

/** Chooses a random time in the authority's window (RFC 9773 §4.2), and keeps it for as long as the window includes it. */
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

export function afterFailedAsk(
	certificate: StoredCertificate,
	{ retryAtMs = 0 }: AcmeError,
	nowMs: number,
): StoredCertificate {
	return { ...certificate, askAtMs: Math.max(retryAtMs, nowMs + askPauseMs) };
}
