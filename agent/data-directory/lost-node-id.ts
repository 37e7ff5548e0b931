import { join } from "node:path";
import { DiscoError } from "../../lib/errors.ts";
import type { Logger } from "../../lib/log/index.ts";
import { hostPort } from "../../lib/net/ip-address.ts";
import { nodeDisk, nodeRandom } from "../../lib/node/index.ts";
import type { RuntimeConfig } from "../config/index.ts";
import { readStoredServers, type Server } from "../raft/index.ts";

/**
 * Recovers a server's ID from its Raft log after its `node-id` file was lost. With a different ID, the server would run
 * but never become a voter. Returns undefined if the agent has no log, because a new ID is safe in that case.
 *
 * Fails with `DATA_FOLDER_UNUSABLE` if the log lists several servers and this one cannot be identified by its address.
 */
export async function recoverNodeId(config: RuntimeConfig, logger: Logger): Promise<string | undefined> {
	if (!config.server || config.dev) return undefined;

	const dir = join(config.dataDir, "raft");
	const onRepaired = (text: string) => logger.error(text);
	const servers = await readStoredServers({ disk: nodeDisk, dir, random: nodeRandom, onRepaired });
	return findOwnServerId(
		servers,
		hostPort(config.advertiseAddress, config.ports.server),
		join(config.dataDir, "node-id"),
	);
}

/**
 * Returns the ID of the only server in the list, or else of the only one with this address. `file` is used in the error
 * message.
 */
export function findOwnServerId(servers: readonly Server[], address: string, file: string): string | undefined {
	if (servers.length <= 1) return servers[0]?.id;

	const [match, ...others] = servers.filter((server) => server.address === address);
	if (match !== undefined && others.length === 0) return match.id;

	const list = servers.map((server) => `${server.id} (${server.address})`).join(", ");
	throw new DiscoError(
		"DATA_FOLDER_UNUSABLE",
		`${file} is missing or empty, and this server cannot be identified in the Raft log by its address ${address}. Write this server's ID into the file; ` +
			`the log lists ${list}`,
	);
}
