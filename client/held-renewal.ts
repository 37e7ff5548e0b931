import type { Clock } from "../lib/env/index.ts";
import type { Requester, RequestOptions } from "./http/request.ts";

/** The agent responds after 25 seconds, and keeps the tool listed for five more. */
const timeoutMs = 27_000;
/** After a failure, the tool sends short renewals for this long, because a proxy may cut off every held request. */
const fallbackMs = 60_000;

/** Keeps one renewal open, so that the agent knows without more messages that the tool is running. */
export class HeldRenewal {
	readonly #requester: Requester;
	readonly #renewal: RequestOptions;
	readonly #clock: Clock;
	readonly #onLost: () => void;
	#current: AbortController | undefined;
	#notBeforeMs = Number.NEGATIVE_INFINITY;

	/** `onLost` is called when the renewal is no longer held. The tool must then announce itself again. */
	constructor(requester: Requester, renewal: RequestOptions, clock: Clock, onLost: () => void) {
		this.#requester = requester;
		this.#renewal = { ...renewal, query: { ...renewal.query, hold: "true" }, timeoutMs };
		this.#clock = clock;
		this.#onLost = onLost;
	}

	get isOpen(): boolean {
		return this.#current !== undefined;
	}

	/** Opens the renewal, unless it is open or has failed recently. */
	open(): void {
		if (this.isOpen || this.#clock.monotonicMs() < this.#notBeforeMs) return;

		this.#current = new AbortController();
		void this.#repeat(this.#current.signal);
	}

	/** Closes an open renewal, and opens no other for a while. It may have taken the only connection of a proxy. */
	giveUp(): void {
		if (this.#current === undefined) return;

		this.#current.abort();
		this.#current = undefined;
		this.#notBeforeMs = this.#clock.monotonicMs() + fallbackMs;
	}

	async #repeat(signal: AbortSignal): Promise<void> {
		for (;;) {
			// The error is not reported, because the next announcement shows whether the agent is unavailable.
			const response = await this.#requester.request({ ...this.#renewal, signal }).catch(() => undefined);
			if (signal.aborted) return;

			// Without this header, the response was not held, and repeating the request would be a busy loop.
			if (response?.status === 200 && response.headers["x-disco-renewable"] === "held") continue;

			const isForgotten = response?.status === 409;
			if (isForgotten) this.#current = undefined;
			else this.giveUp();
			return this.#onLost();
		}
	}
}
