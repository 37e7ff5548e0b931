import type { Clock } from "../../../lib/env/index.ts";
import type { ReadLimits } from "../handler/route.ts";
import type { QuickRequest } from "../quick/quick-request.ts";
import type { Exchange } from "../wire/exchange.ts";
import type { Versions } from "./versions.ts";

/** Answers a request without the cache, or returns false if it belongs to node:http. Calls `destroy` if the request fails without an answer. */
export type Take = (request: QuickRequest, exchange: Exchange, destroy: () => void) => boolean;

export interface CacheDependencies {
	readonly take: Take;
	readonly versions: Versions;
	/** Returns whether a client may get an answer that was made for another request. */
	readonly mayShare: () => boolean;
	/** Returns the function that records the duration of a request to its route, or undefined if quick connections do not answer it. */
	readonly timerOf: (request: QuickRequest) => ((elapsedMs: number) => void) | undefined;
	readonly waits: Pick<ReadLimits, "waitDefaultMs" | "waitMaxMs">;
	readonly clock: Clock;
	readonly random: () => number;
}
