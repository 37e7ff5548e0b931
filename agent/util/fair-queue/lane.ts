import { Fifo } from "./fifo.ts";

/**
 * Requests may wait this long without being rejected. All times here are this process's CPU time, so that clients are
 * not penalized when other programs keep the machine busy.
 */
const waitMsMax = 500;
/**
 * No request is rejected while fewer than this many are waiting, because a short queue does not indicate overload,
 * however slow its requests are.
 */
const lengthMin = 64;
/**
 * A lane starts to reject requests only after waiting times have exceeded `waitMsMax` for this long. This lets normal
 * bursts through, such as 5,000 blocking queries that wake together, or 1,000 services that register at the same time.
 */
const burstMsMax = 2_000;
/**
 * For this long after a rejection, a lane makes no exception for bursts: it rejects requests as soon as waiting times
 * exceed `waitMsMax`.
 */
const strictPeriodMs = 2_000;

interface Entry<Request> {
	readonly request: Request;
	readonly sinceMs: number;
}

/** A queue of requests that run in arrival order. It tracks their waiting times to detect overload. */
export class Lane<Request> {
	readonly #entries = new Fifo<Entry<Request>>();
	/** How long the request that ran last had waited. */
	#lastWaitMs = 0;
	/** When waits began to exceed `waitMsMax`. */
	#slowSinceMs: number | undefined;
	/** Until this time, bursts are not tolerated, because a request was rejected recently. */
	#strictUntilMs = Number.NEGATIVE_INFINITY;

	get length(): number {
		return this.#entries.length;
	}

	push(request: Request, nowMs: number): void {
		this.#entries.push({ request, sinceMs: nowMs });
	}

	shift(nowMs: number): Request | undefined {
		const entry = this.#entries.shift();
		if (entry === undefined) return undefined;
		// If the lane is now empty, record a wait of 0. That ends the slow period, so later requests count as a new burst.
		this.#recordWait(this.length === 0 ? 0 : nowMs - entry.sinceMs, nowMs);
		return entry.request;
	}

	/**
	 * Returns whether to reject a new request, because waiting times are too long and have been for longer than a burst.
	 * A result of true also starts or extends the strict period.
	 */
	isOverloaded(nowMs: number): boolean {
		const { first } = this.#entries;
		if (first === undefined || this.length < lengthMin) return false;

		const waitMs = Math.max(this.#lastWaitMs, nowMs - first.sinceMs);
		if (waitMs <= waitMsMax) return false;

		this.#slowSinceMs ??= nowMs;
		const isBurst = nowMs - this.#slowSinceMs < burstMsMax;
		if (isBurst && nowMs >= this.#strictUntilMs) return false;

		this.#strictUntilMs = nowMs + strictPeriodMs;
		return true;
	}

	#recordWait(waitMs: number, nowMs: number): void {
		this.#lastWaitMs = waitMs;
		if (waitMs <= waitMsMax) this.#slowSinceMs = undefined;
		else this.#slowSinceMs ??= nowMs;
	}
}
