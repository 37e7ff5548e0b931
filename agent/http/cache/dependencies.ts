import type { Clock } from "../../../lib/env/index.ts";
import type { ReadLimits } from "../handler/route.ts";
import type { QuickRequest } from "../quick/quick-request.ts";
import type { Exchange } from "../wire/exchange.ts";
import type { Versions } from "./versions.ts";

/**
 * Handles a request without the cache and returns true, or returns false if node:http must handle it. Calls `destroy`
 * to close the connection if the request fails without a response.
 */
export type QuickRequestHandler = (request: QuickRequest, exchange: Exchange, destroy: () => void) => boolean;

export interface CacheDependencies {
	readonly tryHandle: QuickRequestHandler;
	/** Tracks state changes, to decide whether a response is still up to date. */
	readonly versions: Versions;
	/** Returns whether responses may currently be cached and shared between clients. */
	readonly mayShare: () => boolean;
	/**
	 * Returns the function that records request durations for the request's route, or undefined if quick connections do
	 * not handle the request.
	 */
	readonly findDurationRecorder: (request: QuickRequest) => ((elapsedMs: number) => void) | undefined;
	readonly waitLimits: Pick<ReadLimits, "waitDefaultMs" | "waitMaxMs">;
	readonly clock: Clock;
	readonly random: () => number;
}
