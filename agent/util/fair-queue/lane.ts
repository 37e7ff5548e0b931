import { Fifo } from "./fifo.ts";

/**
 * Requests may wait this long without being refused. All times here are processor time of this process, so that a client does not have to pay for
 * other programs that keep the machine busy.
 */
const waitMsMax = 500;
/** While fewer requests wait, none is refused: a few clients that wait for their answers are no surplus, however long the answers take. */
const lengthMin = 64;
/**
 * A lane refuses requests only if they have waited longer than `waitMsMax` for all of this time. Bursts are over before: 5,000 blocking queries
 * that wake together, or 1,000 services that register at once.
 */
const burstMsMax = 2_000;
/** A lane that has refused a request does not accept another burst until its requests have waited less for this long. */
const calmMs = 2_000;

interface Entry<Request> {
	readonly request: Request;
	readonly sinceMs: number;
}

/** Requests that run in the order of their arrival. */
export class Lane<Request> {
	readonly #entries = new Fifo<Entry<Request>>();
	/** How long the request that ran last had waited. */
	#lastWaitMs = 0;
	/** Since when requests have waited too long. */
	#slowSinceMs: number | undefined;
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
		// Without waiting requests, the next ones are a new burst.
		this.#note(this.length === 0 ? 0 : nowMs - entry.sinceMs, nowMs);
		return entry.request;
	}

	/** Returns whether a new request would have to wait too long, and this is not a burst. */
	isOverloaded(nowMs: number): boolean {
		const { first } = this.#entries;
		if (first === undefined || this.length < lengthMin) return false;
		const waitMs = Math.max(this.#lastWaitMs, nowMs - first.sinceMs);
		if (waitMs <= waitMsMax) return false;
		this.#slowSinceMs ??= nowMs;
		const isBurst = nowMs - this.#slowSinceMs < burstMsMax;
		if (isBurst && nowMs >= this.#strictUntilMs) return false;
		this.#strictUntilMs = nowMs + calmMs;
		return true;
	}

	#note(waitMs: number, nowMs: number): void {
		this.#lastWaitMs = waitMs;
		if (waitMs <= waitMsMax) this.#slowSinceMs = undefined;
		else this.#slowSinceMs ??= nowMs;
	}
}
