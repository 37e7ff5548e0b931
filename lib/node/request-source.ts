import { AsyncLocalStorage } from "node:async_hooks";

const sources = new AsyncLocalStorage<string>();
let isRecorded = false;

/**
 * Turns recording of each request's source address on or off. It is normally off, because it slows down all
 * asynchronous calls.
 */
export function recordSources(isWanted: boolean): void {
	if (isRecorded && !isWanted) sources.disable();
	isRecorded = isWanted;
}

/**
 * Runs a request's handler. If sources are being recorded, `requestSource` returns `address` until the handler has
 * finished.
 */
export function withSource<Result>(address: () => string, response: () => Result): Result {
	return isRecorded ? sources.run(address().replace(/^::ffff:/, ""), response) : response();
}

/** Returns the source address of the current request, or an empty string if it is unknown. */
export function requestSource(): string {
	return sources.getStore() ?? "";
}
