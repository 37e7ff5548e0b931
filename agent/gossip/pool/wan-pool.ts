import type { Timer } from "../../../lib/env/index.ts";
import { errorMessage } from "../../../lib/errors.ts";
import type { GossipConfig } from "../../config/index.ts";
import { withoutOtherIncarnations } from "../../enrollment/identity/index.ts";
import type { AgentMemberRecord, WanPool } from "../../local/index.ts";
import { type Coordinate, decodeTags, type RemoteNode } from "../index.ts";
import { createNetworkCheck, openGossipPool, type PoolDependencies, swimSettings } from "./gossip-pool.ts";
import { parseServerMember } from "./server-member.ts";

/**
 * How often to check for servers of this datacenter that are missing from the WAN pool, and add them. Consul calls this
 * flooding.
 */
const floodMs = 60_000;

export interface RunningWanPool extends WanPool {
	/** Joins several addresses, like `join`. Resolves if at least one of them was joined. */
	joinAny(addresses: readonly string[]): Promise<void>;
	/** Removes a member, like `forceLeave`, given its name in the LAN pool. Does nothing if it is not in the WAN pool. */
	forceLeaveByLanName: WanPool["forceLeave"];
	/** Returns the coordinate of this server, or of a member that has replied to a probe. */
	coordinateOf(name: string): Coordinate | undefined;
	/** See `GossipPool.replaceKeys`. */
	replaceKeys(key: string): Promise<void>;
	/** Replaces this server's tags, given its tags in the LAN pool. */
	setTags(tags: AgentMemberRecord["tags"]): void;
	/** See `GossipPool.encrypt`. */
	encrypt(config: GossipConfig): Promise<void>;
	/** Called when a member of the LAN pool has joined or changed. */
	lanChanged(): void;
	leave(): Promise<void>;
	close(): Promise<void>;
}

/**
 * Opens the WAN pool, which contains the servers of all datacenters. Its members are named `NODE.DATACENTER`. All
 * servers in the LAN pool are added to it automatically. Fails like `openGossipPool`.
 */
export async function openWanPool(
	deps: PoolDependencies & {
		readonly self: AgentMemberRecord;
		readonly lanMembers: () => readonly AgentMemberRecord[];
		/** Called when a member has changed. */
		readonly onWanChange: () => void;
	},
): Promise<RunningWanPool> {
	const { config, self, lanMembers, clock, logger } = deps;
	const wanName = (member: string) => `${member}.${config.datacenter}`;
	const checkNetwork = createNetworkCheck(config.gossip.wanAllowedNetworks, "serf_wan_allowed_cidrs");

	// This tag is used only in the LAN pool.
	const { wan_join_port: _, ...tags } = self.tags;
	const pool = await openGossipPool(deps, {
		self: {
			...self,
			tags,
			name: wanName(self.name),
			address: config.advertiseWanAddress,
			port: config.ports.serfWan,
		},
		bindHost: config.gossip.wanBindAddress,
		fileName: "remote",
		settings: swimSettings("wan", config),
		reconnectTimeoutMs: config.gossip.wanReconnectTimeoutMs,
		resolvesNameConflicts: false,
		checkNetwork,
		findRejectionReason,
		onEvent: (event) => {
			if ("member" in event) deps.onWanChange();
		},
	});

	let timer: Timer | undefined;
	let isFlooding = false;
	let isClosed = false;

	/** Joins each live server of the LAN pool that is not yet alive in the WAN pool. */
	async function flood(): Promise<void> {
		if (isFlooding || isClosed) return;
		isFlooding = true;

		for (const member of withoutOtherIncarnations(lanMembers())) {
			const port = Number(member.tags["wan_join_port"] ?? 0);
			if (member.tags["role"] !== "consul" || member.status !== "alive" || port === 0) continue;
			if (pool.serf.member(wanName(member.name))?.status === "alive") continue;

			try {
				await pool.serf.join([{ host: member.address, port }], { ignoreOld: true });
			} catch (error) {
				logger.debug("a server is not in the WAN pool yet", {
					server: member.name,
					error: errorMessage(error),
				});
			}
		}

		isFlooding = false;
		timer?.cancel();
		if (!isClosed) timer = clock.after(floodMs, () => void flood());
	}

	void flood();

	return {
		get isEncrypted() {
			return pool.isEncrypted;
		},
		members: () => pool.members(),
		join: (address) => pool.joinAny([address]),
		joinAny: (addresses) => pool.joinAny(addresses),
		forceLeave: (name, options) => pool.forceLeave(name, options),
		forceLeaveByLanName: async (name, options) => {
			if (pool.serf.member(wanName(name)) !== undefined) await pool.forceLeave(wanName(name), options);
		},
		coordinateOf: (name) => pool.serf.coordinateOf(name),
		keyring: (operation, options) => pool.keyring(operation, options),
		replaceKeys: (key) => pool.replaceKeys(key),
		setTags: ({ wan_join_port: _, ...tags }) => pool.serf.setTags(new Map(Object.entries(tags))),
		encrypt: (config) => pool.encrypt(config),
		reachability: (options) => pool.reachability(options),
		lanChanged: () => void flood(),
		leave: () => pool.leave(),
		async close() {
			isClosed = true;
			timer?.cancel();
			await pool.close();
		},
	};
}

/** Returns why a node may not join, using Consul's message, or undefined if it may. Only servers may join. */
function findRejectionReason({ name, meta, address, status }: RemoteNode): string | undefined {
	// Accept members that have left or failed without checking them, so that an old record cannot make a join fail.
	if (status === "left" || status === "dead") return undefined;
	const tags = Object.fromEntries(decodeTags(meta));
	const isServer = parseServerMember({ name, address: address.host, status: "alive", tags }) !== undefined;
	return isServer ? undefined : `Member '${name}' is not a server`;
}
