import { backoffMs } from "../lib/async/backoff.ts";
import { type Clock, pause, type Random } from "../lib/env/index.ts";
import { DiscoError, errorMessage } from "../lib/errors.ts";
import { mayBeCutOff } from "./cut-off.ts";
import type { ReadResult } from "./http/read.ts";

/** The options that the loop sets for each read; pass them to the read. */
export interface WatchQuery {
	readonly index: number;
	readonly waitMs: number;
	readonly signal: AbortSignal;
}

/** A failed read. */
export interface WatchFailure {
	readonly error: DiscoError;
	/** Number of failures in a row, this one included. */
	readonly attempt: number;
	/** Time until the next attempt. */
	readonly retryInMs: number;
}

export interface WatchOptions {
	readonly clock: Clock;
	/** For the random part of pauses. */
	readonly random: Pick<Random, "next">;
	/** Ends the loop without an error. */
	readonly signal?: AbortSignal;
	/** Longest time that a read waits for a change (default: 60 s). */
	readonly waitMs?: number;
	/**
	 * Decides after each failure whether to continue. Default: repeat reads with `retryable` errors, and end the loop with any other
	 * error.
	 */
	readonly onError?: (failure: WatchFailure) => "retry" | "stop";
	/** The pause after the first failure doubles with each further one, up to `maxMs` (default: 250 ms and 60 s). */
	readonly backoff?: { readonly firstMs?: number; readonly maxMs?: number };
	/** The pause between the answers of a long burst of changes (default: 200 ms). */
	readonly burstPauseMs?: number;
}

const waitMsDefault = 60_000;
/** Longest wait after an answer that lacks entries because of the token, as a new right does not end a blocking query. */
const filteredWaitMs = 5_000;
const backoffFirstMsDefault = 250;
const backoffMaxMsDefault = 60_000;
/** An answer that arrives within this time did not block. */
const quickMs = 50;
/** Number of consecutive answers without blocking that are treated as a burst of changes. Each further one is followed by a pause. */
const quickResponsesMax = 20;
const quickPauseMs = 200;
/** Pause after an answer without an index, because such data cannot be watched with blocking queries. */
const pollPauseMs = 2_000;

/**
 * Repeats a read with blocking queries, and yields the first answer, each answer with a new index, and each one that lacks entries
 * because of the token, since its rights can change without a new index. The value may be the same as
 * before, because an index can cover more than the read; compare it if that matters.
 *
 * Follows the rules of the API's documentation: if the index goes backwards, the loop starts again from 0. The first read after an
 * outage does not block, because an agent that has lost its data would not answer for the old index until the wait is over. Agents that
 * answer without waiting, and failures, make the loop pause. A quiet query that a proxy cuts off is not a failure.
 */
export async function* watch<T>(
	read: (query: WatchQuery) => Promise<ReadResult<T>>,
	options: WatchOptions,
): AsyncGenerator<ReadResult<T>, void, undefined> {
	const signal = options.signal ?? new AbortController().signal;
	const waitMs = options.waitMs ?? waitMsDefault;
	let index = 0;
	let given = -1;
	let failures = 0;
	let quickResponses = 0;
	let filtered = false;
	/** The agent was unreachable and may have lost its data. Its indexes would then take a long time to reach ours. */
	let wasGone = false;
	let wasCutOff = false;
	while (!signal.aborted) {
		const askedAtMs = options.clock.monotonicMs();
		const askedIndex: number = wasGone || wasCutOff ? 0 : index;
		wasCutOff = false;
		let response: ReadResult<T>;
		try {
			response = await read({
				index: askedIndex,
				waitMs: filtered ? Math.min(waitMs, filteredWaitMs) : waitMs,
				signal,
			});
			failures = 0;
		} catch (thrown) {
			if (signal.aborted) return;
			const error = asDiscoError(thrown);
			wasGone ||= error.code === "AGENT_UNREACHABLE";
			wasCutOff = mayBeCutOff(error, askedIndex, options.clock.monotonicMs() - askedAtMs);
			if (wasCutOff) continue;

			failures++;
			const retryInMs = retryDelayMs(failures, options);
			const verdict =
				options.onError?.({ error, attempt: failures, retryInMs }) ?? (error.retryable ? "retry" : "stop");
			if (verdict === "stop") throw error;
			await pause(retryInMs, options.clock, signal);
			continue;
		}
		const quick = options.clock.monotonicMs() - askedAtMs < quickMs;
		quickResponses = quick ? quickResponses + 1 : 0;
		const backwards = response.index < index;
		// If the agent has lost its data, the same index can mean another state.
		if (wasGone) given = -1;
		wasGone = false;
		const wasFiltered = filtered;
		filtered = response.filteredByAcls === true;
		if (!backwards && (response.index !== given || response.index === 0 || wasFiltered || filtered)) {
			given = response.index;
			yield response;
		}
		index = backwards ? 0 : response.index;
		if (backwards) given = -1;
		if (response.index === 0) await pause(pollPauseMs, options.clock, signal);
		else if (quickResponses > quickResponsesMax)
			await pause(options.burstPauseMs ?? quickPauseMs, options.clock, signal);
	}
}

/** Returns the pause after this number of failures in a row. A random part of up to one half is subtracted. */
export function retryDelayMs(failures: number, options: Pick<WatchOptions, "backoff" | "random">): number {
	const firstMs = options.backoff?.firstMs ?? backoffFirstMsDefault;
	const maxMs = options.backoff?.maxMs ?? backoffMaxMsDefault;
	const wholeMs = backoffMs({ firstMs, maxMs }, failures);
	return wholeMs / 2 + (wholeMs / 2) * options.random.next();
}

/** Returns an error with a code for anything that was thrown. */
export function asDiscoError(thrown: unknown): DiscoError {
	return thrown instanceof DiscoError
		? thrown
		: new DiscoError("WATCH_READ_FAILED", errorMessage(thrown), { cause: thrown });
}
