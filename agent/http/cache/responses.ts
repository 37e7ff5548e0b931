import { BoundedMap } from "../../../lib/collections/bounded-map.ts";
import type { Timer } from "../../../lib/env/index.ts";
import type { QuickConnection, QuickExchange } from "../quick/quick-connection.ts";
import type { QuickRequest } from "../quick/quick-request.ts";
import type { EncodedBody } from "../wire/encode-body.ts";
import type { CacheDependencies } from "./dependencies.ts";
import { createWatchSet, parseMinIndex } from "./query-parameters.ts";
import { RecentUrls } from "./recent-urls.ts";
import type { Stamp } from "./versions.ts";

const responsesMax = 10_000;
const bytesMax = 32 * 1024 * 1024;
/** The approximate size of a cache entry apart from its request and body, that is, its headers and objects. */
const overheadBytes = 1024;
/**
 * Interval between sweeps. Each sweep evicts the responses that were not used since the previous one, so that an idle
 * agent does not hold memory for them.
 */
const sweepIntervalMs = 10_000;

interface CachedResponse {
	/** The versions of the state that the response was built from. */
	readonly stamp: Stamp;
	readonly head: string;
	readonly body: EncodedBody | undefined;
	/** Records a request's duration in the metrics of the route. */
	readonly recordDuration: (elapsedMs: number) => void;
	/** Whether it has been sent since the last sweep for unused responses. */
	isUsed: boolean;
}

/**
 * Caches responses by the raw bytes of their request, and replays them for as long as nothing that they depend on has
 * changed. A response is only cached when its URL is requested for the second time, because most URLs are requested
 * just once.
 */
export class ResponseCache {
	readonly #deps: CacheDependencies;
	readonly #cached = new BoundedMap<string, CachedResponse>({ entriesMax: responsesMax, weightMax: bytesMax });
	readonly #recentUrls = new RecentUrls();
	#timer: Timer | undefined;

	constructor(deps: CacheDependencies) {
		this.#deps = deps;
	}

	/** Replays the cached response to a raw request. Returns false if no up-to-date response is cached. */
	readonly tryReplay = (rawRequest: string, connection: QuickConnection): boolean => {
		const response = this.#cached.peek(rawRequest);
		const { versions, mayShare, clock } = this.#deps;
		if (response === undefined || !versions.isCurrent(response.stamp) || !mayShare()) return false;

		response.isUsed = true;
		const startMs = clock.monotonicMs();
		connection.write(response.head, response.body);
		response.recordDuration(clock.monotonicMs() - startMs);
		return true;
	};

	/** Arranges for the response to this request to be cached once it is ready, if it is cacheable. */
	cacheWhenReady(request: QuickRequest, exchange: QuickExchange): void {
		const { rawRequest } = exchange;
		// A blocking query is never cached, because its client expects to wait for a change instead of getting a replay.
		if (rawRequest === undefined || parseMinIndex(request.search) > 0) return;
		const wasRequestedBefore = this.#recentUrls.add(request.url);
		if (!wasRequestedBefore) return;

		const { mayShare, versions, findDurationRecorder, clock } = this.#deps;
		if (!mayShare()) return;
		const watchSet = createWatchSet(request);
		const recordDuration = findDurationRecorder(request);
		if (watchSet === undefined || recordDuration === undefined) return;

		const epochBefore = versions.currentEpoch();
		exchange.pendingCacheEntry = {
			watchSet,
			store: (head, body) => {
				const stamp = versions.createStamp(watchSet, epochBefore);
				if (stamp === undefined) return;

				const lastSent = { head: "", end: "", bytes: undefined };
				// The body counts twice, because a frequently sent response also keeps a copy of its head and body in one
				// buffer.
				const sizeBytes = overheadBytes + rawRequest.length + 2 * (body?.byteLength ?? 0);
				this.#cached.set(
					rawRequest,
					{ stamp, head, body: body && { lastSent, ...body }, recordDuration, isUsed: true },
					sizeBytes,
				);
				this.#timer ??= clock.after(sweepIntervalMs, this.#evictUnused);
			},
		};
	}

	close(): void {
		this.#timer?.cancel();
	}

	readonly #evictUnused = (): void => {
		for (const [rawRequest, response] of this.#cached) {
			if (!response.isUsed) this.#cached.delete(rawRequest);
			response.isUsed = false;
		}
		this.#timer = this.#cached.size === 0 ? undefined : this.#deps.clock.after(sweepIntervalMs, this.#evictUnused);
	};
}
