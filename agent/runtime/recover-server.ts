import { cp, rename, rm } from "node:fs/promises";
import { join } from "node:path";
import type { Network } from "../../lib/env/index.ts";
import { DiscoError } from "../../lib/errors.ts";
import type { Logger } from "../../lib/log/index.ts";
import { hostPort } from "../../lib/net/ip-address.ts";
import { nodeClock, nodeDisk, nodeRandom } from "../../lib/node/index.ts";
import type { RuntimeConfig } from "../config/index.ts";
import { openDataDir, recoverNodeId, requireNotGivenUp } from "../data-directory/index.ts";
import { readStoredServers, type Server } from "../raft/index.ts";

const connectMsMax = 3_000;

/** The result of `recoverServer`. */
export interface RecoveredServer {
	/** The addresses of the servers that were removed from the cluster. */
	readonly lost: readonly string[];
	/** The directory with the backup of the previous Raft log. */
	readonly copy: string;
}

/**
 * Makes a server the only member of its cluster at its next start, after all other servers were lost. Its log is backed
 * up first, because it may be the last copy of the data. Returns undefined if it is already the only server.
 *
 * Fails with `SERVER_DATA_MISSING`, with `SERVER_GIVEN_UP`, with `SERVERS_ALIVE` if another server is reachable (unless
 * `force` is set), or with any error of `readStoredServers` or `openDataDir`. In particular, `openDataDir` fails while
 * the agent is running.
 */
export async function recoverServer(
	config: RuntimeConfig,
	options: { readonly network: Pick<Network, "connect">; readonly force: boolean; readonly logger: Logger },
): Promise<RecoveredServer | undefined> {
	const { network, force, logger } = options;
	if (config.engine !== undefined)
		throw new DiscoError(
			"SERVER_DATA_MISSING",
			"there is nothing to recover: the state is in etcd (engine), and any server can become the leader; start this server with disco agent",
		);

	const dir = join(config.dataDir, "raft");
	const onRepaired = (text: string) => logger.error(text);
	const dataDir = await openDataDir(config.dataDir, config.nodeId, () => recoverNodeId(config, logger), logger);

	try {
		await requireNotGivenUp(config.dataDir);
		const servers = await readStoredServers({ disk: nodeDisk, dir, random: nodeRandom, onRepaired });
		if (servers.length === 0)
			throw new DiscoError(
				"SERVER_DATA_MISSING",
				`${config.dataDir} contains no server data; restore a backup with disco cluster init -restore=FILE`,
			);

		const id = dataDir.nodeId;
		const others = servers.filter((each) => each.id !== id);
		if (others.length === 0) return undefined;
		if (!force) await requireUnreachable(others, network);

		const copy = await backUpDir(dir);
		// At its next start, the server replaces its Raft configuration with the servers in peers.json.
		const thisServer = { id, address: hostPort(config.advertiseAddress, config.ports.server), non_voter: false };
		await nodeDisk.writeAtomic(join(dir, "peers.json"), new TextEncoder().encode(JSON.stringify([thisServer])));
		return { lost: others.map(({ address }) => address), copy };
	} finally {
		dataDir.release();
	}
}

/** Fails if any of the servers is reachable, because they may then still have a quorum and newer data. */
async function requireUnreachable(servers: readonly Server[], network: Pick<Network, "connect">): Promise<void> {
	const [first] = await reachableServers(
		servers.map(({ address }) => address),
		network,
	);
	if (first === undefined) return;

	throw new DiscoError(
		"SERVERS_ALIVE",
		`the server at ${first} can be reached, and may have newer data. Start this server normally; the cluster resumes once a quorum of servers is running. If the server at ${first} has lost its data, or if another program is listening on that address, use -force, which stops any server that still has its data`,
	);
}

/** Returns the addresses (`host:port`) that accept a connection. */
export async function reachableServers(
	addresses: readonly string[],
	network: Pick<Network, "connect">,
): Promise<readonly string[]> {
	const alive = await Promise.all(
		addresses.map(async (address) => {
			const { hostname, port } = new URL(`tcp://${address}`);
			const to = { host: hostname.replace(/^\[|\]$/g, ""), port: Number(port) };
			const connection = await network.connect(to, { timeoutMs: connectMsMax }).catch(() => undefined);
			await connection?.close();
			return connection === undefined ? [] : [address];
		}),
	);

	return alive.flat();
}

/** Copies the directory to a timestamped sibling, and returns the copy's path. */
async function backUpDir(dir: string): Promise<string> {
	const copy = `${dir}-before-recovery-${new Date(nodeClock.nowMs()).toISOString().replaceAll(/[:.]/g, "-")}`;
	// Copy under a temporary name, so that an interrupted copy is not mistaken for a complete backup.
	const partial = `${dir}-before-recovery.partial`;
	await rm(partial, { recursive: true, force: true });
	await cp(dir, partial, { recursive: true });
	await rename(partial, copy);
	return copy;
}
