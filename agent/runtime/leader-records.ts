import type { Clock } from "../../lib/env/index.ts";
import { readLastContact, writeLastContact } from "../data-directory/index.ts";
import { dependsOnOthers, recordLeader } from "../leader/index.ts";
import type { ServerCore, ServerDependencies } from "./server-dependencies.ts";

/**
 * Returns when this server last knew a leader. Without a data directory, only the timeline's newest entry can tell. A
 * directory without that time is used for the first time, so no leader has been missed.
 */
export async function loadContactMs({ config, clock }: ServerDependencies): Promise<number> {
	return config.dataDir === "" ? 0 : ((await readLastContact(config.dataDir)) ?? clock.nowMs());
}

/** Records new leaders in the timeline. Call it before anything else writes, which would hide a time without one. */
export function startLeaderRecords(
	{ config, nodeId, pool, activity, logger, opened }: ServerDependencies,
	{ engine: { store, log, leadership, raft, etcd }, cluster }: ServerCore,
	time: { readonly clock: Clock; readonly storedContactMs: number },
): void {
	if (leadership === undefined) return;

	// A log that has failed knows no leader, and cannot be asked for its cluster.
	const leader = () => (log.state().knownLeader ? (raft?.log.cluster().leader ?? etcd?.log.leader()) : undefined);
	const stop = recordLeader({
		...time,
		node: config.nodeName,
		store,
		propose: (command) => log.propose(command),
		leadership,
		isFollowing: () => (leader()?.id ?? nodeId) !== nodeId,
		hasOtherServers: () => (cluster.serverPool?.servers().length ?? 0) > 1,
		dependsOnOthers: () => dependsOnOthers(config, pool()?.members() ?? []),
		storeContact: async (atMs) => (config.dataDir === "" ? undefined : writeLastContact(config.dataDir, atMs)),
		activity,
		logger: logger.named("agent.server"),
	});
	opened.push(stop);
}
