import { AsyncLocalStorage } from "node:async_hooks";

const sources = new AsyncLocalStorage<string>();
let isRecorded = false;

/** Begins or ends recording from which address each request comes. It is off usually, because it makes all asynchronous calls slower. */
export function recordSources(isWanted: boolean): void {
	if (isRecorded && !isWanted) sources.disable();
	isRecorded = isWanted;
}

/** Answers a request. Until its answer is ready, `requestSource` returns the address, if sources are recorded. */
export function withSource<Result>(address: () => string, response: () => Result): Result {
	return isRecorded ? sources.run(address().replace(/^::ffff:/, ""), response) : response();
}

/** Returns the address of the present request; empty if it is not known. */
export function requestSource(): string {
	return sources.getStore() ?? "";
}
