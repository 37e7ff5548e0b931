import type { Clock, Random } from "../../../lib/env/index.ts";
import { DiscoError, type ErrorCode, errorCode } from "../../../lib/errors.ts";
import type { EndSignal } from "../../endpoints/index.ts";

/** A pause between attempts lasts at most the hold timeout divided by this, as in Consul. */
const pauseDivisor = 16;

/** These errors mean that nothing was sent, so the call was not executed. */
const unsentCodes: ReadonlySet<string> = new Set<ErrorCode>(["CONNECTION_REFUSED", "CONNECT_TIMEOUT"]);
/** These errors mean that a server that is not (or no longer) the leader rejected the call before doing anything. */
const notLeaderCodes: ReadonlySet<string> = new Set<ErrorCode>(["NO_LEADER", "LEADERSHIP_TRANSFERRING"]);
/** These errors leave it unknown whether the server executed the call, so only reads can be retried. */
const connectionLostCodes: ReadonlySet<string> = new Set<ErrorCode>([
	"CONNECTION_LOST",
	"CONNECTION_REPLACED",
	"STREAM_ENDED",
]);

/** Returns whether the call can be retried without the risk of executing a write twice. */
export function isSafeToRetry(error: unknown, isRead: boolean): boolean {
	const code = errorCode(error) ?? "";
	return notLeaderCodes.has(code) || unsentCodes.has(code) || (isRead && connectionLostCodes.has(code));
}

/** Returns whether the server could not be reached or did not reply. */
export function isUnreachable(error: unknown): boolean {
	const code = errorCode(error) ?? "";
	return unsentCodes.has(code) || connectionLostCodes.has(code) || code === "CALL_TIMEOUT";
}

/**
 * Returns how much of a blocking query's wait time is left for another attempt. A retry must not start the wait over,
 * because the HTTP client times out soon after the wait time that it requested. For a blocking query the result is at
 * least 1, because a server would treat 0 as "use the default wait time".
 */
export function remainingWaitMs(waitMs: number, elapsedMs: number): number {
	return waitMs === 0 ? 0 : Math.max(1, waitMs - elapsedMs);
}

/**
 * Retries a call while there is no leader or the server is unreachable, instead of failing it immediately. Consul calls
 * this holding the call (`rpc_hold_timeout`).
 */
export interface Hold {
	/**
	 * Runs `attempt`, and retries it after a pause as long as that is safe and the time (`holdTimeoutMs` plus `waitMs`)
	 * has not run out. Fails with the error of the last attempt, or with `WAIT_ABORTED`.
	 */
	run<Value>(
		attempt: () => Promise<Value>,
		kind: { readonly isRead: boolean; readonly waitMs: number; readonly signal?: EndSignal | undefined },
	): Promise<Value>;
}

export function createHold(deps: {
	readonly clock: Clock;
	readonly random: Random;
	readonly holdTimeoutMs: number;
}): Hold {
	const { clock, random, holdTimeoutMs } = deps;

	/** Resolves after a random time of up to a sixteenth of the hold timeout, or as soon as the caller aborts. */
	function pause(signal: EndSignal | undefined): Promise<void> {
		return new Promise((resolve) => {
			const done = () => {
				timer.cancel();
				signal?.removeEventListener("abort", done);
				resolve();
			};
			const timer = clock.after((random.next() * holdTimeoutMs) / pauseDivisor, done);
			signal?.addEventListener("abort", done, { once: true });
		});
	}

	return {
		async run(attempt, { isRead, waitMs, signal }) {
			const deadlineMs = clock.monotonicMs() + holdTimeoutMs + waitMs;
			for (;;) {
				try {
					return await attempt();
				} catch (error) {
					if (!isSafeToRetry(error, isRead) || clock.monotonicMs() >= deadlineMs) throw error;
				}

				await pause(signal);
				if (signal?.aborted === true) throw new DiscoError("WAIT_ABORTED", "the wait was aborted", { retryable: true });
			}
		},
	};
}
