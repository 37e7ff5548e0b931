import type { EndSignal } from "../../endpoints/index.ts";
import type { Exchange } from "../wire/exchange.ts";

/**
 * Tracks the requests that are waiting, for example in a blocking query, and gives each an abort signal. The signal is
 * aborted when the client disconnects or closes its sending side, or when the server closes.
 */
export interface OpenRequests {
	/**
	 * Returns the request's signal, which is aborted by `abortAll`, or when the connection closes before the response has
	 * been sent. The first call for a request creates the signal and calls `onStart`. If `onStart` returns a function,
	 * that function is called when the request completes. The end of the client's input aborts the signal too, unless
	 * `endsByItself` is set.
	 */
	getSignal(exchange: Exchange, onStart?: () => (() => void) | undefined, endsByItself?: boolean): EndSignal;
	/**
	 * Returns whether `getSignal` has been called for the request. If so, it has probably been waiting, and may have been
	 * woken together with many others.
	 */
	hasSignal(exchange: Exchange): boolean;
	/** Stops tracking a request after its response has been sent. */
	done(exchange: Exchange): void;
	/** Aborts the signals of all current and future requests. */
	abortAll(): void;
}

export function createOpenRequests(): OpenRequests {
	const signals = new Map<Exchange, RequestSignal>();
	let isClosing = false;

	return {
		getSignal(exchange, onStart, endsByItself = false) {
			const existing = signals.get(exchange);
			if (existing !== undefined) return existing;

			const signal = new RequestSignal();
			signals.set(exchange, signal);
			signal.onDone = onStart?.();
			const abort = () => signal.abort();
			exchange.onGone(abort);
			if (!endsByItself) exchange.onInputEnd?.(abort);
			if (isClosing || exchange.isGone || (!endsByItself && exchange.hasInputEnded)) signal.abort();
			return signal;
		},

		hasSignal: (exchange) => signals.has(exchange),

		done(exchange) {
			const signal = signals.get(exchange);
			if (signal === undefined) return;

			signals.delete(exchange);
			exchange.onGone(undefined);
			exchange.onInputEnd?.(undefined);
			signal.onDone?.();
		},

		abortAll() {
			isClosing = true;
			for (const signal of signals.values()) signal.abort();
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
