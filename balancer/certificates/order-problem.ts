import { allowedAtMs, type OrderState } from "./order-limits.ts";
import { formatUtcTime } from "./pair.ts";

/**
 * Explains why a certificate that is due has not been issued, or returns undefined if nothing is wrong. The text comes
 * from the records in the KV store, so that every balancer reports the same thing. The exception is `localProblem`, the
 * reason why this particular balancer cannot order certificates, which takes precedence.
 */
export function orderProblem(state: OrderState, nowMs: number, localProblem: string | undefined): string | undefined {
	const { certificate, order, checkProblem, dnsProblem, orderProblem: orderFailure, retryAtMs = 0 } = state.record;
	const { problem: caProblem, pausedUntilMs = 0 } = state.limits;
	if (certificate !== undefined && nowMs < certificate.renewAtMs) return undefined;

	if (localProblem !== undefined) return localProblem;
	if (dnsProblem !== undefined) return dnsProblem;
	if (checkProblem !== undefined) return orderFailure === undefined ? checkProblem : `${checkProblem}; ${orderFailure}`;

	const rateLimitedUntilMs = order === undefined ? allowedAtMs(state) : 0;
	const nextAttemptAtMs = Math.max(order?.resumeAtMs ?? retryAtMs, pausedUntilMs, rateLimitedUntilMs);
	const nextAttempt = nextAttemptAtMs > nowMs ? `; the next attempt is at ${formatUtcTime(nextAttemptAtMs)}` : "";

	if (caProblem !== undefined || orderFailure !== undefined) return `${caProblem ?? orderFailure}${nextAttempt}`;
	return rateLimitedUntilMs > nowMs ? `waiting because of the CA's rate limits${nextAttempt}` : undefined;
}
