import type { Clock } from "../../lib/env/index.ts";
import type { Logger } from "../../lib/log/index.ts";
import { apiVersion } from "../../lib/version.ts";
import { createSingleServerPool } from "../endpoints/index.ts";
import type { ServerMember } from "../gossip/pool/index.ts";
import type { LogState, Peer } from "../raft/index.ts";
import type { ServerRole } from "./server-role.ts";

/**
 * Creates the role of a server that keeps its state in memory (`-dev`) and is therefore always the leader. Normally the
 * agent registers its own node's health in the catalog. With `managesOwnHealth`, the leader's duties write it from
 * gossip instead, as in a cluster.
 */
export function createStandaloneRole(parts: {
	readonly self: Peer;
	readonly nodeName: string;
	readonly managesOwnHealth: boolean;
	readonly log: { state(): LogState };
	/** Servers in the gossip pool, including this one. */
	readonly servers: () => readonly ServerMember[];
	readonly clock: Clock;
	readonly logger: Logger;
}): ServerRole {
	const { self, nodeName, managesOwnHealth, log, clock, logger } = parts;
	let hasWarned = false;

	return {
		leadership: { isLeader: () => true, observe: () => undefined },
		serverPool: createSingleServerPool({ ...self, node: nodeName, version: apiVersion, log, clock }),
		isHealthManaged: ({ name }) => managesOwnHealth || name !== nodeName,
		leaderAddress: () => (log.state().role === "leader" ? self.address : ""),
		peerAddresses: () => [self.address],
		leaderChangeCount: () => 0,
		standsAlone: () => true,
		begin: () => undefined,
		poolChanged() {
			const other = parts.servers().find(({ id, status }) => id !== self.id && status === "alive");
			if (other === undefined || hasWarned) return;

			hasWarned = true;
			logger.warn(
				"another server is in the pool, but this server runs with -dev: it keeps its state in memory and does not share it",
				{ server: other.name },
			);
		},
		stepDown: () => Promise.resolve(),
		close: () => undefined,
	};
}
