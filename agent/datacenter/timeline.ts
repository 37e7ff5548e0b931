import type { Clock } from "../../lib/env/index.ts";
import { errorMessage } from "../../lib/errors.ts";
import type { Logger } from "../../lib/log/index.ts";
import { leaderlessNote } from "../../protocol/api/timeline.ts";
import {
	createWriteOrigin,
	type Leadership,
	type Server,
	type ServerPool,
	type TimelineEndpoints,
} from "../endpoints/index.ts";

/** An ordinary election is shorter than this, and the agents report what has changed during it. */
const leaderlessMsMin = 10_000;

interface TimelineDependencies {
	/** Returns how long the cluster had no leader before the present one. */
	readonly leaderlessMs: () => number;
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

/**
 * Records in the log that this server has become the leader. After a long time without a leader, the entry also says
 * when that time began. A single-server cluster records nothing.
 */
async function recordLeader(
	{ write, store }: Server,
	{ clock, logger, serverPool, leaderlessMs }: TimelineDependencies,
): Promise<void> {
	const servers = serverPool?.servers() ?? [];
	const node = servers.find(({ leader }) => leader)?.node ?? "";
	const gapMs = leaderlessMs();
	const gap = gapMs < leaderlessMsMin ? undefined : { note: leaderlessNote(clock.nowMs() - gapMs) };
	if (node === "" || servers.length < 2 || (node === store.recordedLeader() && gap === undefined)) return;

	try {
		const options = { datacenter: "", token: "" };
		await write(options, { kind: "leader", node, origin: { ...createWriteOrigin(options, clock), ...gap } });
	} catch (error) {
		// No retry is needed, because the next leader records itself.
		logger.debug("failed to record the new leader in the timeline", { error: errorMessage(error) });
	}
}
