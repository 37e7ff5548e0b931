import type { Server, TimelineEndpoints } from "../endpoints/index.ts";

/** Serves `/v1/disco/timeline` from this server's state. */
export function timelineEndpoints(server: Server): TimelineEndpoints {
	return {
		changes: (question, options) =>
			server.read(options, (watchSet) => server.store.timeline(question, watchSet, options.mayRead)),
	};
}
