import type { Clock, Random } from "../../../lib/env/index.ts";
import { DiscoError, errorCode } from "../../../lib/errors.ts";
import type { EndSignal } from "../../endpoints/index.ts";

/** A pause lasts at most the hold time divided by this, as in Consul. */
const pauseParts = 16;

/** With these errors nothing was sent, so the call was not executed. */
const unsent: ReadonlySet<string> = new Set(["CONNECTION_REFUSED", "CONNECT_TIMEOUT"]);
/** With these errors a server that does not lead (any more) refused the call before it did anything. */
const refused: ReadonlySet<string> = new Set(["NO_LEADER", "LEADERSHIP_TRANSFERRING"]);
const lost: ReadonlySet<string> = new Set(["CONNECTION_LOST", "CONNECTION_REPLACED", "STREAM_ENDED"]);

/** Returns whether the call can be repeated without the risk that a write is executed twice. */
export function mayTryAgain(error: unknown, isRead: boolean): boolean {
	const code = errorCode(error) ?? "";
	return refused.has(code) || unsent.has(code) || (isRead && lost.has(code));
}

/** Returns whether the server could not be reached or did not answer. */
export function isUnreachable(error: unknown): boolean {
	const code = errorCode(error) ?? "";
	return unsent.has(code) || lost.has(code) || code === "CALL_TIMEOUT";
}

/**
 * Returns the part of a blocking query's wait that is left for another attempt, because the client gives up soon after the wait that it asked
 * for. The rest is never 0, which means "the default" between agents.
 */
export function restOfWait(waitMs: number, passedMs: number): number {
	return waitMs === 0 ? 0 : Math.max(1, waitMs - passedMs);
}

export interface Hold {
	/**
	 * Makes the attempt, and repeats it after pauses while that is safe and the time (`holdTimeoutMs` plus `waitMs`) is not over.
	 * Fails with the error of the last attempt, or with `WAIT_ABORTED`.
	 */
	run<Value>(
		attempt: () => Promise<Value>,
		kind: { readonly isRead: boolean; readonly waitMs: number; readonly signal?: EndSignal | undefined },
	): Promise<Value>;
}

export function createHold(parts: {
	readonly clock: Clock;
	readonly random: Random;
	readonly holdTimeoutMs: number;
}): Hold {
	const { clock, random, holdTimeoutMs } = parts;

	/** Resolves after a random time of up to a sixteenth of the hold time, or immediately when the caller has gone. */
	function pause(signal: EndSignal | undefined): Promise<void> {
		return new Promise((resolve) => {
			const done = () => {
				timer.cancel();
				signal?.removeEventListener("abort", done);
				resolve();
			};
			const timer = clock.after((random.next() * holdTimeoutMs) / pauseParts, done);
			signal?.addEventListener("abort", done, { once: true });
		});
	}

	return {
		async run(attempt, { isRead, waitMs, signal }) {
			const untilMs = clock.monotonicMs() + holdTimeoutMs + waitMs;
			for (;;) {
				try {
					return await attempt();
				} catch (error) {
					if (!mayTryAgain(error, isRead) || clock.monotonicMs() >= untilMs) throw error;
				}
				await pause(signal);
				if (signal?.aborted === true) throw new DiscoError("WAIT_ABORTED", "the wait was ended", { retryable: true });
			}
		},
	};
}
