import type { Logger } from "../../lib/log/index.ts";
import type { ServerMember } from "../gossip/pool/index.ts";

/**
 * Indexes servers by ID. Several servers can share an ID if a data directory was copied. In that case a live server is
 * preferred, and then the one at the address in the Raft configuration (`configuredAddress`), so that the copy cannot
 * take over the original's vote.
 */
export function serversById(
	servers: readonly ServerMember[],
	configuredAddress: (id: string) => string | undefined,
): ReadonlyMap<string, ServerMember> {
	const byId = new Map<string, ServerMember>();
	for (const server of servers) {
		const other = byId.get(server.id);
		if (other === undefined || isPreferred(server, other, configuredAddress)) byId.set(server.id, server);
	}
	return byId;
}

function isPreferred(
	server: ServerMember,
	other: ServerMember,
	configuredAddress: (id: string) => string | undefined,
): boolean {
	if (server.status !== other.status && (server.status === "alive" || other.status === "alive"))
		return server.status === "alive";
	return server.address === configuredAddress(server.id);
}

/** Returns a function that logs each pair of live servers that share an ID. */
export function reportCopiedServers(logger: Logger): (servers: readonly ServerMember[]) => void {
	const loggedPairs = new Set<string>();

	return (servers) => {
		const alive = new Map<string, ServerMember>();
		for (const server of servers) {
			if (server.status !== "alive") continue;
			const other = alive.get(server.id);
			alive.set(server.id, server);

			const pair = [other?.name, server.name].sort().join(" ");
			if (other === undefined || loggedPairs.has(pair)) continue;

			loggedPairs.add(pair);
			logger.error(
				"two servers have the same ID, because a data directory was copied from one server to the other. Only the server that joined first takes part in the cluster. Stop the server that has the copy, and restart it with an empty data directory",
				{ servers: `${other.name} at ${other.address}, ${server.name} at ${server.address}`, id: server.id },
			);
		}
	};
}
