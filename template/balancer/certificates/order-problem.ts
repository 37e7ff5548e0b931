import { allowedAtMs, type OrderState } from "./order-limits.ts";
import { formatUtcTime } from "./pair.ts";

/**
 * Explains why a certificate that is due has not been issued, or returns undefined if nothing is wrong. The text comes
 * from the records in the KV store, so that every balancer reports the same thing. The exception is `localProblem`, the
 * reason why this particular balancer cannot order certificates, which takes precedence.
 */
export function orderProblem(state: OrderState, nowMs: number, ownProblem: string | undefined): string | undefined {
	const { certificate, order, checkProblem, dnsProblem, orderProblem: failure, retryAtMs = 0 } = state.record;
	const { problem: caProblem, pausedUntilMs = 0 } = state.limits;
	if (certificate !== undefined && nowMs < certificate.renewAtMs) return undefined;

	const limitedMs = order === undefined ? allowedAtMs(state) : 0;
	const nextMs = Math.max(order?.resumeAtMs ?? retryAtMs, pausedUntilMs, limitedMs);
	const nextAttempt = nextMs > nowMs ? `; the next attempt is at ${formatUtcTime(nextMs)}` : "";

	if (ownProblem !== undefined) return ownProblem;
	if (dnsProblem !== undefined) return dnsProblem;
	if (checkProblem !== undefined) return failure === undefined ? checkProblem : `${checkProblem}; ${failure}`;
	if (caProblem !== undefined || failure !== undefined) return `${caProblem ?? failure}${nextAttempt}`;
	return limitedMs > nowMs ? `waiting because of the CA's rate limits${nextAttempt}` : undefined;
}
