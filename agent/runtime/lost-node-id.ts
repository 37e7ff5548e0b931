import { join } from "node:path";
import { DiscoError } from "../../lib/errors.ts";
import type { Logger } from "../../lib/log/index.ts";
import { hostPort } from "../../lib/net/ip-address.ts";
import { nodeDisk, nodeRandom } from "../../lib/node/index.ts";
import type { RuntimeConfig } from "../config/index.ts";
import { type Server, storedServers } from "../raft/index.ts";

/**
 * Returns the ID of a server that has lost its file `node-id`: the ID that it has in its Raft log. With another ID it would run, but
 * never get a vote. Returns undefined if it has no log, because it can then have a new ID.
 *
 * Fails with `DATA_FOLDER_UNUSABLE` if the log has several servers and this one cannot be identified by its address.
 */
export async function lostNodeId(config: RuntimeConfig, logger: Logger): Promise<string | undefined> {
	if (!config.server || config.dev) return undefined;
	const dir = join(config.dataDir, "raft");
	const onRepaired = (text: string) => logger.error(text);
	const servers = await storedServers({ disk: nodeDisk, dir, random: nodeRandom, onRepaired });
	return ownId(servers, hostPort(config.advertiseAddress, config.ports.server), join(config.dataDir, "node-id"));
}

export function ownId(servers: readonly Server[], address: string, file: string): string | undefined {
	if (servers.length <= 1) return servers[0]?.id;
	const [own, ...others] = servers.filter((server) => server.address === address);
	if (own !== undefined && others.length === 0) return own.id;
	const list = servers.map((server) => `${server.id} (${server.address})`).join(", ");
	throw new DiscoError(
		"DATA_FOLDER_UNUSABLE",
		`${file} is missing or empty, and no server of the log has this server's address ${address}. Write this server's id into the file; ` +
			`the log knows ${list}`,
	);
}
