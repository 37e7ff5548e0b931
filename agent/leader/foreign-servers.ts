import type { Logger } from "../../lib/log/index.ts";
import type { ServerMember } from "../gossip/pool/index.ts";

/**
 * Returns a function that logs each server in the pool that uses a different engine, and therefore does not share this
 * server's state. With such a server, agents get different results depending on which server they query.
 */
export function reportForeignServers(
	ownEngine: ServerMember["engine"],
	logger: Logger,
): (servers: readonly ServerMember[]) => void {
	const loggedIds = new Set<string>();
	return (servers) => {
		for (const { id, name, engine, status } of servers) {
			if (engine === ownEngine || status !== "alive" || loggedIds.has(id)) continue;

			loggedIds.add(id);
			logger.error(
				engine === "consul"
					? "a Consul server is in the pool. Consul and disco servers cannot form a cluster and do not share their state; only client agents can be mixed. `disco migrate` replaces the Consul servers"
					: `a server in the pool keeps its log in ${engine}, but this server uses ${ownEngine}, so they do not share their state. Unless \`disco migrate\` is in progress, start all servers with the same -engine`,
				{ server: name },
			);
		}
	};
}
