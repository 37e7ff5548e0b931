import type { QuickDependencies } from "../quick/quick-connection.ts";
import { isQuickStream } from "../quick/quick-routes.ts";
import type { CacheDependencies } from "./dependencies.ts";
import { SharedPolls } from "./polls.ts";
import { ResponseCache } from "./responses.ts";
import { SharedStreams } from "./streams.ts";

export type { QuickRequestHandler } from "./dependencies.ts";
export { Versions } from "./versions.ts";

export interface ReadCache extends Pick<QuickDependencies, "tryHandle" | "tryReplay"> {
	close(): void;
}

/**
 * Creates the cache that serves reads on quick connections (those that bypass node:http). A read is served from a
 * cached response, or from a blocking query or event stream that it shares with other clients. All other requests go to
 * `deps.tryHandle`.
 */
export function createReadCache(deps: CacheDependencies): ReadCache {
	const responses = new ResponseCache(deps);
	const polls = new SharedPolls(deps);
	const streams = new SharedStreams(deps);

	return {
		tryReplay: responses.tryReplay,
		tryHandle(request, exchange, destroy) {
			// Only the routes that quick connections serve have a duration recorder, so this also checks the route.
			if (isQuickStream(request) && deps.findDurationRecorder(request) !== undefined) {
				streams.add(request, exchange);
				return true;
			}

			if (request.method === "GET") {
				if (polls.tryJoin(request, exchange)) return true;
				responses.cacheWhenReady(request, exchange);
			}

			return deps.tryHandle(request, exchange, destroy);
		},
		close: () => responses.close(),
	};
}
