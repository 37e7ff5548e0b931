import type { LanPool } from "../../gossip/pool/index.ts";
import { changeIdentity, followIncarnations, incarnationTag } from "../identity/index.ts";
import type { EnrolledAgent } from "./dependencies.ts";

/**
 * Keeps the cluster's incarnation up to date in the agent's identity file and gossip tags. Each restore of a cluster
 * starts a new incarnation, and agents use only servers whose tag matches their own, so that they ignore servers that
 * still have the old data.
 */
export function keepIncarnation({ config, active, clock, logger, opened }: EnrolledAgent, pool: LanPool): void {
	const follower = followIncarnations(config.identity ?? {}, {
		isServer: config.server,
		// Only agents with an identity can belong to a restored cluster.
		members: () => (active.current().config.identity === undefined ? [] : pool.members()),
		async persist(choice) {
			await changeIdentity(config.dataDir, (identity) => ({ ...identity, ...choice }));
			if (choice.incarnation !== 0) pool.setTag(incarnationTag, String(choice.incarnation));
		},
		clock,
		logger: logger.named("agent"),
	});

	opened.push(follower.close);
	pool.onServersChanged(follower.changed);
	follower.changed();
}
