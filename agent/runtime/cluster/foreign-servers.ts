import type { Logger } from "../../../lib/log/index.ts";
import type { ServerMember } from "./server-member.ts";

/**
 * Returns a function that logs each server in the pool that does not share this server's state. With such a server,
 * agents get different results depending on which server they ask.
 */
export function reportForeignServers(
	own: ServerMember["engine"],
	logger: Logger,
): (servers: readonly ServerMember[]) => void {
	const named = new Set<string>();
	return (servers) => {
		for (const { id, name, engine, status } of servers) {
			if (engine === own || status !== "alive" || named.has(id)) continue;

			named.add(id);
			logger.error(
				engine === "consul"
					? "a Consul server is in the pool. Consul and disco servers cannot form a cluster and do not share their state; only client agents can be mixed. `disco migrate` replaces the Consul servers"
					: `a server in the pool keeps its log in ${engine}, and this one in ${own}, so they do not share their state. Start all servers with the same -engine, unless \`disco migrate\` is replacing them`,
				{ server: name },
			);
		}
	};
}
