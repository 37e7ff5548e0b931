import type { Clock } from "../../lib/env/index.ts";
import { errorMessage } from "../../lib/errors.ts";
import type { Logger } from "../../lib/log/index.ts";
import {
	createWriteOrigin,
	type Leadership,
	type Server,
	type ServerPool,
	type TimelineEndpoints,
} from "../endpoints/index.ts";

interface TimelineDependencies {
	readonly clock: Clock;
	readonly logger: Logger;
	readonly leadership?: Leadership;
	readonly serverPool?: ServerPool;
}

/** Serves `/v1/disco/timeline` from this server's state. */
export function timelineEndpoints(server: Server, deps: TimelineDependencies): TimelineEndpoints {
	const { store } = server;
	deps.leadership?.observe((leads) => {
		if (leads) void recordLeader(server, deps);
	});
	return {
		changes: (question, options) =>
			server.read(options, (watchSet) => store.timeline(question, watchSet, options.mayRead)),
	};
}

/** Records in the log that this server has become the leader. Nothing is recorded in a single-server cluster. */
async function recordLeader(
	{ write, store }: Server,
	{ clock, logger, serverPool }: TimelineDependencies,
): Promise<void> {
	const servers = serverPool?.servers() ?? [];
	const node = servers.find(({ leader }) => leader)?.node ?? "";
	if (node === "" || node === store.recordedLeader() || servers.length < 2) return;

	try {
		const options = { datacenter: "", token: "" };
		await write(options, { kind: "leader", node, origin: createWriteOrigin(options, clock) });
	} catch (error) {
		// No retry is needed, because the next leader records itself.
		logger.debug("failed to record the new leader in the timeline", { error: errorMessage(error) });
	}
}
