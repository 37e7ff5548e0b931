import type { QuickParts } from "../quick/quick-connection.ts";
import { isQuickStream } from "../quick/quick-routes.ts";
import { Answers } from "./answers.ts";
import type { CacheParts } from "./parts.ts";
import { Polls } from "./polls.ts";
import { Streams } from "./streams.ts";

export type { Take } from "./parts.ts";
export { Versions } from "./versions.ts";

export interface ReadCache extends Pick<QuickParts, "take" | "repeat"> {
	close(): void;
}

/** Creates the cache that answers the reads of quick connections: with an earlier answer, together with other clients, or through `parts.take`. */
export function createReadCache(parts: CacheParts): ReadCache {
	const answers = new Answers(parts);
	const polls = new Polls(parts);
	const streams = new Streams(parts);
	return {
		repeat: answers.repeat,
		take(request, exchange, destroy) {
			if (isQuickStream(request) && parts.timerOf(request) !== undefined) {
				streams.add(request, exchange);
				return true;
			}
			if (request.method === "GET") {
				if (polls.join(request, exchange)) return true;
				answers.watch(request, exchange);
			}
			return parts.take(request, exchange, destroy);
		},
		close: () => answers.close(),
	};
}
