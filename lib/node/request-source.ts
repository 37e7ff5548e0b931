import { AsyncLocalStorage } from "node:async_hooks";

const sources = new AsyncLocalStorage<string>();
let isRecording = false;

/**
 * Turns the tracking of each request's source address on or off. It is normally off, because AsyncLocalStorage slows
 * down all asynchronous calls.
 */
export function recordSources(isEnabled: boolean): void {
	if (isRecording && !isEnabled) sources.disable();
	isRecording = isEnabled;
}

/**
 * Runs a request's handler. If source addresses are being tracked, `requestSource` returns the result of `getAddress`
 * in all code that the handler runs, including asynchronous code.
 */
export function withSource<Result>(getAddress: () => string, handler: () => Result): Result {
	return isRecording ? sources.run(getAddress().replace(/^::ffff:/, ""), handler) : handler();
}

/** Returns the source address of the current request, or an empty string if it is unknown. */
export function requestSource(): string {
	return sources.getStore() ?? "";
}
