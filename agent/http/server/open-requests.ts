import type { EndSignal } from "../../endpoints/index.ts";
import type { Exchange } from "../wire/exchange.ts";

/**
 * Tracks the requests that are waiting for something. Each one is notified when its client disconnects, and all of them
 * when the server closes.
 */
export interface OpenRequests {
	/**
	 * Returns a signal that is aborted by `abortAll`, or when the connection closes before the response has been sent.
	 * `begin` is called the first time a request asks for its signal. The function that `begin` returns is called when
	 * the request completes.
	 */
	signalOf(exchange: Exchange, begin?: () => (() => void) | undefined): EndSignal;
	/**
	 * Returns whether the request has asked for its signal. If so, it may have been woken together with other requests.
	 */
	isOpen(exchange: Exchange): boolean;
	/** Stops tracking a request after its response has been sent. */
	done(exchange: Exchange): void;
	/** Aborts the signals of all current and future requests. */
	abortAll(): void;
}

export function createOpenRequests(): OpenRequests {
	const open = new Map<Exchange, RequestSignal>();
	let closing = false;

	return {
		signalOf(exchange, begin) {
			const known = open.get(exchange);
			if (known !== undefined) return known;

			const signal = new RequestSignal();
			open.set(exchange, signal);
			signal.onDone = begin?.();
			exchange.onGone(() => signal.abort());
			if (closing || exchange.isGone) signal.abort();
			return signal;
		},

		isOpen: (exchange) => open.has(exchange),

		done(exchange) {
			const signal = open.get(exchange);
			if (signal === undefined) return;

			open.delete(exchange);
			exchange.onGone(undefined);
			signal.onDone?.();
		},

		abortAll() {
			closing = true;
			for (const signal of open.values()) signal.abort();
		},
	};
}

/**
 * A lightweight signal that takes a fifth of an AbortSignal's time and memory. This matters because thousands of long
 * polls have one each.
 */
class RequestSignal implements EndSignal {
	aborted = false;
	/** Called when the request completes. */
	onDone: (() => void) | undefined;
	/** Contains a single listener in nearly all cases. */
	#listeners: (() => void)[] = [];

	addEventListener(_type: "abort", listener: () => void): void {
		if (!this.#listeners.includes(listener)) this.#listeners.push(listener);
	}

	removeEventListener(_type: "abort", listener: () => void): void {
		const at = this.#listeners.indexOf(listener);
		if (at >= 0) this.#listeners.splice(at, 1);
	}

	abort(): void {
		if (this.aborted) return;
		this.aborted = true;
		for (const listener of this.#listeners.splice(0)) listener();
	}
}
