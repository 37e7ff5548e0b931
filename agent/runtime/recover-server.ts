import { cp, rename, rm } from "node:fs/promises";
import { join } from "node:path";
import type { Network } from "../../lib/env/index.ts";
import { DiscoError } from "../../lib/errors.ts";
import type { Logger } from "../../lib/log/index.ts";
import { hostPort } from "../../lib/net/ip-address.ts";
import { nodeClock, nodeDisk, nodeRandom } from "../../lib/node/index.ts";
import type { RuntimeConfig } from "../config/index.ts";
import { type Server, storedServers } from "../raft/index.ts";
import { openDataDir } from "./data-directory.ts";
import { lostNodeId } from "./lost-node-id.ts";

const connectMsMax = 3_000;

/** The result of `recoverServer`. */
export interface RecoveredServer {
	/** Addresses of the servers that are not in the cluster any more. */
	readonly lost: readonly string[];
	/** The folder with a copy of the former log. */
	readonly copy: string;
}

/**
 * Makes a server the only one of its cluster when it starts next, after all others were lost. Its log is copied first, because it may be the last
 * copy of the data. Returns undefined if it is the only one already.
 *
 * Errors: `SERVER_DATA_MISSING`, `SERVERS_ALIVE` if another server can be reached (not with `force`), those of `openDataDir`, which fails while
 * the agent runs, and those of `storedServers`.
 */
export async function recoverServer(
	config: RuntimeConfig,
	parts: { readonly network: Pick<Network, "connect">; readonly force: boolean; readonly logger: Logger },
): Promise<RecoveredServer | undefined> {
	const { network, force, logger } = parts;
	if (config.engine !== undefined)
		throw new DiscoError(
			"SERVER_DATA_MISSING",
			"there is nothing to recover: the state is in etcd (engine), and any server can lead; run this one with disco agent",
		);
	const dir = join(config.dataDir, "raft");
	const onRepaired = (text: string) => logger.error(text);
	const dataDir = await openDataDir(config.dataDir, config.nodeId, () => lostNodeId(config, logger), logger);
	try {
		const servers = await storedServers({ disk: nodeDisk, dir, random: nodeRandom, onRepaired });
		if (servers.length === 0)
			throw new DiscoError(
				"SERVER_DATA_MISSING",
				`${config.dataDir} has no data of a server; restore a backup with disco cluster init -restore=FILE`,
			);
		const id = dataDir.nodeId;
		const others = servers.filter((each) => each.id !== id);
		if (others.length === 0) return undefined;
		if (!force) await requireLost(others, network);
		const copy = await copyOf(dir);
		const own = { id, address: hostPort(config.advertiseAddress, config.ports.server), non_voter: false };
		await nodeDisk.writeAtomic(join(dir, "peers.json"), new TextEncoder().encode(JSON.stringify([own])));
		return { lost: others.map(({ address }) => address), copy };
	} finally {
		dataDir.release();
	}
}

/** Fails if a server can be reached, because the others may then still have a majority, and newer data. */
async function requireLost(servers: readonly Server[], network: Pick<Network, "connect">): Promise<void> {
	const [first] = await reachableServers(
		servers.map(({ address }) => address),
		network,
	);
	if (first === undefined) return;
	throw new DiscoError(
		"SERVERS_ALIVE",
		`the server at ${first} can be reached, and may have newer data. Start this server normally; the cluster continues when a majority runs. If that server has lost its data, or if another program answers there, use -force`,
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

/** Copies the folder next to itself, and returns the copy's path. */
async function copyOf(dir: string): Promise<string> {
	const copy = `${dir}-before-recovery-${new Date(nodeClock.nowMs()).toISOString().replaceAll(/[:.]/g, "-")}`;
	const partial = `${dir}-before-recovery.partial`;
	await rm(partial, { recursive: true, force: true });
	await cp(dir, partial, { recursive: true });
	await rename(partial, copy);
	return copy;
}
