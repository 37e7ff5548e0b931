import type { HttpConfig } from "../handler/options.ts";

/** How long the server waits for its clients, in milliseconds. */
export interface TimeLimits {
	readonly headersTimeoutMs: number;
	readonly requestTimeoutMs: number;
	readonly keepAliveTimeoutMs: number;
	/** Maximum time without traffic on a connection while a request is being handled. */
	readonly idleTimeoutMs: number;
	/** Interval at which connections are checked against these limits. */
	readonly checkEveryMs: number;
}

/**
 * Connections are checked this many times within the shortest limit, so that a timeout is noticed at most a quarter of
 * that limit late. The interval is clamped to the range below.
 */
const checksPerLimit = 4;
const checkEveryMsMax = 5_000;
const checkEveryMsMin = 50;

const headersTimeoutMsDefault = 60_000;
const requestTimeoutMsDefault = 300_000;
/**
 * Longer than the usual pauses of keep-alive clients, so that they do not send a request just as the server closes the
 * connection.
 */
const keepAliveTimeoutMsDefault = 120_000;
const idleTimeoutMsDefault = 900_000;
const waitMsMaxDefault = 600_000;
/** Maximum delay of `setTimeout`. Node fires timers with a longer delay immediately. */
const timeoutMsMax = 2 ** 31 - 1;

/** Returns the limits from `http_config`, or the defaults. */
export function resolveTimeLimits({ timeLimits = {}, waitMaxMs = waitMsMaxDefault }: HttpConfig): TimeLimits {
	const requestTimeoutMs = toTimeoutMs(timeLimits.requestMs ?? requestTimeoutMsDefault);
	// A blocking query's connection has no traffic while it waits, so the idle timeout must exceed the longest wait. That
	// is the maximum wait time plus a sixteenth of jitter, and a minute is added as a margin.
	const idleTimeoutMsMin = waitMaxMs * (1 + 1 / 16) + 60_000;

	// Node does not allow a headers timeout that is longer than the request timeout.
	const headersTimeoutMs = Math.min(toTimeoutMs(timeLimits.headersMs ?? headersTimeoutMsDefault), requestTimeoutMs);
	const keepAliveTimeoutMs = toTimeoutMs(timeLimits.keepAliveMs ?? keepAliveTimeoutMsDefault);
	const checkEveryMs = Math.min(headersTimeoutMs, keepAliveTimeoutMs) / checksPerLimit;

	return {
		requestTimeoutMs,
		headersTimeoutMs,
		keepAliveTimeoutMs,
		checkEveryMs: toTimeoutMs(Math.min(checkEveryMsMax, Math.max(checkEveryMsMin, checkEveryMs))),
		idleTimeoutMs: toTimeoutMs(Math.max(timeLimits.responseMs ?? idleTimeoutMsDefault, idleTimeoutMsMin)),
	};
}

/** Converts a duration to a value that Node's timers accept: a whole number of milliseconds within their range. */
function toTimeoutMs(ms: number): number {
	return Math.min(timeoutMsMax, Math.max(1, Math.ceil(ms)));
}
