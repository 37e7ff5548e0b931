import type { EndSignal } from "../../endpoints/index.ts";
import type { Exchange } from "../wire/exchange.ts";

/**
 * Tracks the requests that are waiting, for example in a blocking query, and gives each an abort signal. The signal is
 * aborted when the client disconnects or the server closes.
 */
export interface OpenRequests {
	/**
	 * Returns the request's signal, which is aborted by `abortAll`, or when the connection closes before the response has
	 * been sent. The first call for a request creates the signal and calls `onStart`. If `onStart` returns a function,
	 * that function is called when the request completes.
	 */
	signalOf(exchange: Exchange, begin?: () => (() => void) | undefined): EndSignal;
	/**
	 * Returns whether `getSignal` has been called for the request. If so, it has probably been waiting, and may have been
	 * woken together with many others.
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
 * A lightweight replacement for `AbortSignal` that takes a fifth of the time and memory. This matters because thousands
 * of blocking queries have one each.
 */
class RequestSignal implements EndSignal {
	aborted = false;
	/** Called when the request completes. */
	onDone: (() => void) | undefined;
	/** An array rather than a set, because there is nearly always just one listener. */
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
