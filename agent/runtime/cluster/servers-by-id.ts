import type { Logger } from "../../../lib/log/index.ts";
import type { ServerMember } from "./server-member.ts";

/**
 * Returns the servers by their IDs. If several have the same ID, because a data folder was copied, the living one counts, and among
 * several living ones the one at the address that `addressOf` returns, which is the address in Raft's configuration. Otherwise the copy would
 * take over the vote of the original.
 */
export function serversById(
	servers: readonly ServerMember[],
	addressOf: (id: string) => string | undefined,
): ReadonlyMap<string, ServerMember> {
	const byId = new Map<string, ServerMember>();
	for (const server of servers) {
		const other = byId.get(server.id);
		if (other === undefined || isBetter(server, other, addressOf)) byId.set(server.id, server);
	}
	return byId;
}

function isBetter(server: ServerMember, other: ServerMember, addressOf: (id: string) => string | undefined): boolean {
	if (server.status !== other.status && (server.status === "alive" || other.status === "alive"))
		return server.status === "alive";
	return server.address === addressOf(server.id);
}

/** Returns a function that logs each living server that has the ID of another living one. */
export function reportCopiedServers(logger: Logger): (servers: readonly ServerMember[]) => void {
	const named = new Set<string>();
	return (servers) => {
		const alive = new Map<string, ServerMember>();
		for (const server of servers) {
			if (server.status !== "alive") continue;
			const other = alive.get(server.id);
			alive.set(server.id, server);
			const pair = [other?.name, server.name].sort().join(" ");
			if (other === undefined || named.has(pair)) continue;
			named.add(pair);
			logger.error(
				"two servers have the same ID, because the data directory of one is a copy of the other's. Only the one that was in the cluster first takes part in it. Stop the copy, and start it with an empty data directory",
				{ servers: `${other.name} at ${other.address}, ${server.name} at ${server.address}`, id: server.id },
			);
		}
	};
}
