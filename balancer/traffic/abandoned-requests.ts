import { BoundedMap } from "../../lib/collections/bounded-map.ts";
import { departureSeconds, waitLimitMsMin } from "../../protocol/traffic/index.ts";

/** A client that leaves sooner than this was impatient. The limit is below the common timeout of three seconds. */
const waitMsMin = 2_500;
/** Long polls usually wait for 25 seconds or more. */
const longPollMsMin = 20_000;
/** If requests for this many paths are abandoned within `pathMemoryMs`, they are not all long polls. */
const pathsMin = 3;
const pathMemoryMs = 120_000;

export interface AbandonedRequest {
	readonly path: string;
	readonly isFrontPage: boolean;
	readonly durationMs: number;
	/** The longest time after which the instance has still sent a response. */
	readonly slowestMs: number;
}

export function mayBeLongPoll({ isFrontPage, durationMs, slowestMs }: AbandonedRequest): boolean {
	return !isFrontPage && (durationMs >= longPollMsMin || durationMs <= slowestMs);
}

/**
 * Distinguishes a visitor who gave up on a route from one who ended a long poll. HAProxy logs both alike. But an
 * application has only a path or two for long polls, and its front page is not among them.
 */
export class AbandonedRequests {
	/** When a request was last abandoned, for each of the latest paths. */
	readonly #paths = new BoundedMap<string, number>({ entriesMax: pathsMin });
	/** The same for the clients that left before `waitLimitMsMin`. */
	readonly #shortWaitPaths = new BoundedMap<string, number>({ entriesMax: pathsMin });

	/** Records a request whose client left before the response, and returns whether the visitor gave up. */
	add(request: AbandonedRequest, nowMs: number): boolean {
		const { path, durationMs } = request;
		if (durationMs < waitMsMin) return false;

		this.#paths.set(path, nowMs);
		if (departureSeconds(durationMs) < departureSeconds(waitLimitMsMin)) this.#shortWaitPaths.set(path, nowMs);

		return !mayBeLongPoll(request) || this.hasSeveralPaths(nowMs - pathMemoryMs);
	}

	/**
	 * Returns the shortest wait that may count in the status. Callers with short timeouts count only on several paths,
	 * because the senders of a slow webhook give up just as early, on a path or two.
	 */
	shortestCountedWaitMs(nowMs: number): number {
		return hasSeveral(this.#shortWaitPaths, nowMs - pathMemoryMs) ? waitMsMin : waitLimitMsMin;
	}

	/** Returns whether requests for several paths have been abandoned since `sinceMs`. */
	hasSeveralPaths(sinceMs: number): boolean {
		return hasSeveral(this.#paths, sinceMs);
	}
}

function hasSeveral(paths: BoundedMap<string, number>, sinceMs: number): boolean {
	return [...paths.values()].filter((atMs) => atMs >= sinceMs).length >= pathsMin;
}
