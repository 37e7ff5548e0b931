import type { QuickDependencies } from "../quick/quick-connection.ts";
import { isQuickStream } from "../quick/quick-routes.ts";
import type { CacheDependencies } from "./dependencies.ts";
import { SharedPolls } from "./polls.ts";
import { ResponseCache } from "./responses.ts";
import { SharedStreams } from "./streams.ts";

export type { Take } from "./dependencies.ts";
export { Versions } from "./versions.ts";

export interface ReadCache extends Pick<QuickDependencies, "take" | "repeat"> {
	close(): void;
}

/**
 * Creates the cache that serves reads on quick connections. A read is served from a cached response, from a query or
 * stream shared with other clients, or through `deps.take`.
 */
export function createReadCache(deps: CacheDependencies): ReadCache {
	const responses = new ResponseCache(deps);
	const polls = new SharedPolls(deps);
	const streams = new SharedStreams(deps);

	return {
		repeat: responses.repeat,
		take(request, exchange, destroy) {
			if (isQuickStream(request) && deps.findDurationRecorder(request) !== undefined) {
				streams.add(request, exchange);
				return true;
			}

			if (request.method === "GET") {
				if (polls.join(request, exchange)) return true;
				responses.watch(request, exchange);
			}

			return deps.take(request, exchange, destroy);
		},
		close: () => responses.close(),
	};
}
