import { BoundedMap } from "../../../lib/collections/bounded-map.ts";
import { trimEndMatching } from "../../../lib/text/index.ts";
import type { JsonPieces, Reply } from "../handler/reply.ts";
import type { ApiRequest } from "../handler/route.ts";

/** Number of responses that are cached. They need little memory, because they share most of their elements. */
const responsesMax = 64;

/**
 * The latest responses to `?brief` requests, by query and index. The web UI first loads such a list with an ordinary
 * request, which can be compressed, and then opens a stream for it. If the list has changed in between, the stream can
 * start with a delta against the cached response instead of sending everything again.
 */
export interface RecentResponses {
	// Remembers the reply if it is a list for a `?brief` request.
	record(request: ApiRequest, reply: Reply): void;
	find(request: ApiRequest, index: string): JsonPieces | undefined;
}

export function createRecentResponses(): RecentResponses {
	const responses = new BoundedMap<string, JsonPieces>({ entriesMax: responsesMax });
	return {
		record(request, { headers, body }) {
			if (body.kind !== "json-pieces" || !request.query.has("brief")) return;
			responses.set(cacheKey(request, headers["X-Consul-Index"] ?? ""), body.pieces);
		},
		find: (request, index) => responses.peek(cacheKey(request, index)),
	};
}

/** Returns a cache key that is the same for a request and for the request that opens its stream. */
function cacheKey({ url, token }: ApiRequest, index: string): string {
	const stripped = url.replace(/(?<=[?&])(?:stream|delta|index=[^&]*|wait=[^&]*)(?=&|$)/g, "");
	const baseUrl = trimEndMatching(stripped, /&/);
	return `${index} ${token} ${baseUrl}`;
}
