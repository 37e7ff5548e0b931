import { discoverAddresses } from "../../../lib/cloud/index.ts";
import { BoundedMap } from "../../../lib/collections/bounded-map.ts";
import { errorCode, errorMessage } from "../../../lib/errors.ts";
import type { Logger } from "../../../lib/log/index.ts";
import type { GossipConfig, RuntimeConfig } from "../../config/index.ts";
import type { UserEvent } from "../../endpoints/index.ts";
import type { AgentMemberRecord, MemberPool } from "../../local/index.ts";
import { type Coordinate, decodeTags, type RemoteNode, type SerfEvent } from "../index.ts";
import {
	createNetworkCheck,
	type GossipStats,
	memberRecord,
	openGossipPool,
	type PoolDependencies,
	swimSettings,
} from "./gossip-pool.ts";
import { diagnoseJoinFailure, type JoinFailure } from "./join-failure.ts";
import { createOwnTags } from "./own-tags.ts";
import { decodeUserEvent, encodeUserEvent, userEventPrefix } from "./user-event.ts";
import { openWanPool, type RunningWanPool } from "./wan-pool.ts";

/**
 * The name of the Serf query that notifies an agent that the leader has actions (commands from operators) waiting for
 * it.
 */
const actionsQuery = "disco:actions";
/** No member replies to this query, so its timeout is short. */
const actionsQueryMs = 500;

/**
 * The number of this agent's own user events to remember, so that they can be ignored when gossip delivers them back.
 */
const ownEventsMax = 256;

export interface LanPoolDependencies extends PoolDependencies {
	/** This agent as a member of the pool. */
	readonly self: AgentMemberRecord;
	readonly wanLogger: Logger;
	/** Whether this agent also joins the WAN pool of all datacenters' servers. */
	readonly joinsWan: boolean;
	/** Called when a member of the WAN pool has changed. */
	readonly onWanChange: () => void;
	/** Called for each user event from another member. */
	readonly onUserEvent: (event: UserEvent) => void;
	/**
	 * Called when the leader has actions for this agent. The notification does not contain them, because any member could
	 * forge it, so the agent must fetch them from a server.
	 */
	readonly onActions: () => void;
	/**
	 * Called when a member has joined, changed, failed or left. When gossip finally drops a member that failed long ago,
	 * it is reported as having left, with `hasExpired`.
	 */
	readonly onMember: (member: AgentMemberRecord, hasExpired?: boolean) => void;
	/**
	 * Called when another member has this agent's name and the rest of the pool recognizes that member. This agent must
	 * then stop.
	 */
	readonly onNameConflict: () => void;
}

/** The pool of the datacenter's agents. */
export interface LanPool extends MemberPool {
	readonly wan?: RunningWanPool;
	/** Returns the members, this agent first. */
	members(): readonly AgentMemberRecord[];
	/** Joins several addresses, like `MemberPool.join`. Resolves if at least one of them was joined. */
	joinAny(addresses: readonly string[]): Promise<void>;
	/**
	 * Replaces this agent's gossip keys with one key (base64), and joins the addresses. This is for an agent that can no
	 * longer talk to the others, because the key was replaced while it was down. Fails like `joinAny`.
	 */
	rejoin(key: string, addresses: readonly string[]): Promise<void>;
	/** Replaces this agent's tags in both pools, except those from `setTag`. */
	setTags(tags: AgentMemberRecord["tags"]): void;
	/** Sets one additional tag in both pools; undefined removes it. */
	setTag(name: string, value: string | undefined): void;
	/** Calls `listener` when a server in either pool has changed. */
	onServersChanged(listener: () => void): void;
	/** Applies the encryption settings of a new configuration in both pools (see `GossipPool.encrypt`). */
	encrypt(config: GossipConfig): Promise<void>;
	/**
	 * Adds a new gossip key to this agent's keyring, and returns a reference that identifies the key without revealing
	 * it.
	 */
	createKey(): Promise<Uint8Array>;
	/** Returns the key in this agent's keyring that the reference stands for. */
	keyWithReference(reference: Uint8Array): Uint8Array | undefined;
	/** Sends a user event that was created here to the other members. */
	send(event: UserEvent): void;
	/**
	 * Broadcasts a user event that another agent created, given its name and encoded payload. Unlike with `send`, this
	 * agent also receives it.
	 */
	spread(name: string, payload: Uint8Array): void;
	/** Notifies an agent, which may be this one, that the leader has actions for it. The message may get lost. */
	notifyOfActions(name: string): void;
	readonly coordinate: Coordinate;
	getGossipStats(): GossipStats;
	/** Returns recent name conflicts between two agents, each as `NAME ADDRESS ADDRESS`. */
	nameConflicts(): readonly string[];
	/**
	 * Returns why the last attempt to join the agents in the configuration failed, or undefined if this agent has joined
	 * others since.
	 */
	joinFailure(): JoinFailure | undefined;
	/** Returns the longest delay of gossip's timers since the last call. */
	takeLatenessMaxMs(): number;
	/** Announces to the other members that this agent is leaving. The pool must be closed afterwards. */
	leave(): Promise<void>;
	close(): Promise<void>;
}

/** Opens the pool's sockets. Errors: `ADDRESS_IN_USE`, `ADDRESS_NOT_AVAILABLE`, `KEYRING_FILE_INVALID`. */
export async function openLanPool(deps: LanPoolDependencies): Promise<LanPool> {
	const { config, self, logger } = deps;
	const checkNetwork = createNetworkCheck(config.gossip.allowedNetworks, "serf_lan_allowed_cidrs");
	const ownEvents = new BoundedMap<string, true>({ entriesMax: ownEventsMax });
	let wan: RunningWanPool | undefined;

	const serverListeners: (() => void)[] = [];
	const serversChanged = () => {
		for (const listener of serverListeners) listener();
	};

	const pool = await openGossipPool(deps, {
		self,
		bindHost: config.gossip.bindAddress,
		fileName: "local",
		settings: swimSettings("lan", config),
		reconnectTimeoutMs: config.gossip.reconnectTimeoutMs,
		// Servers are identified by their IDs, so a server keeps running if another agent has its name. A client stops.
		resolvesNameConflicts: !config.server,
		checkNetwork,
		findRejectionReason: (node) => findRejectionReason(node, config, self),
		onEvent,
		onNameConflict: deps.onNameConflict,
	});
	const { serf } = pool;

	try {
		const onWanChange = () => {
			deps.onWanChange();
			serversChanged();
		};
		const wanDeps = { ...deps, onWanChange, logger: deps.wanLogger, lanMembers: () => pool.members() };
		if (deps.joinsWan) wan = await openWanPool(wanDeps);
	} catch (error) {
		// With `-dev`, a port that is in use is not an error, because users run several dev agents on the same machine.
		if (!config.dev || errorCode(error) !== "ADDRESS_IN_USE") {
			await pool.close();
			throw error;
		}
		deps.wanLogger.debug(`this agent will not join other datacenters: ${errorMessage(error)}`);
	}

	function onEvent(event: SerfEvent): void {
		if ("member" in event) {
			const record = memberRecord(event.member);
			if (event.kind === "reap") deps.onMember({ ...record, status: "left" }, record.status === "failed");
			else deps.onMember(record);
			wan?.lanChanged();
			if (record.tags["role"] === "consul") serversChanged();
		} else if (event.kind === "user") {
			const decoded = decodeUserEvent(event.name, event.payload, event.lamportTime);
			if (decoded === undefined) logger.debug("ignored a user event from another program", { name: event.name });
			else if (!ownEvents.delete(decoded.id)) deps.onUserEvent(decoded);
		} else if (event.name === actionsQuery) deps.onActions();
	}

	const tags = createOwnTags(self.tags, (all) => {
		serf.setTags(new Map(Object.entries(all)));
		wan?.setTags(all);
	});

	let failure: JoinFailure | undefined;
	async function joinAny(addresses: readonly string[]): Promise<void> {
		try {
			await pool.joinAny(await discoverAddresses(addresses, { variables: process.env, logger }));
			failure = undefined;
		} catch (error) {
			failure = diagnoseJoinFailure(error);
			throw error;
		}
	}

	return {
		...(wan === undefined ? {} : { wan }),
		get isEncrypted() {
			return pool.isEncrypted;
		},
		members: () => pool.members(),
		join: async (address) => {
			// Only the caller sees a failure, because this address is not in the configuration.
			await pool.joinAny([address]);
			failure = undefined;
		},
		joinAny,
		rejoin: async (key, addresses) => {
			await pool.replaceKeys(key);
			await wan?.replaceKeys(key);
			await pool.joinAny(addresses);
		},
		setTags: tags.configure,
		setTag: tags.set,
		onServersChanged: (listener) => void serverListeners.push(listener),
		encrypt: async (config) => {
			await pool.encrypt(config);
			await wan?.encrypt(config);
		},
		forceLeave: async (name, options) => {
			await pool.forceLeave(name, options);
			// A server that is removed from this pool is removed from the WAN pool, too.
			await wan?.forceLeaveByLanName(name, options);
		},
		keyring: (operation, options) => pool.keyring(operation, options),
		createKey: () => pool.createKey(),
		keyWithReference: (reference) => pool.keyWithReference(reference),
		getGossipStats: () => pool.getGossipStats(),
		nameConflicts: () => pool.nameConflicts(),
		joinFailure: () => failure,
		takeLatenessMaxMs: () => serf.swim.takeLatenessMaxMs(),
		reachability: (options) => pool.reachability(options),
		send: (event) => {
			ownEvents.set(event.id, true);
			const { name, payload } = encodeUserEvent(event);
			serf.fire(name, payload);
		},
		spread: (name, payload) => serf.fire(`${userEventPrefix}${name}`, payload),
		notifyOfActions: (name) => {
			serf
				.query(actionsQuery, new Uint8Array(), { nodes: [name], timeoutMs: actionsQueryMs })
				.catch((error: unknown) =>
					logger.warn("failed to notify another agent", { node: name, error: errorMessage(error) }),
				);
		},
		get coordinate() {
			return serf.coordinate;
		},
		leave: async () => {
			await Promise.all([wan?.leave(), pool.leave()]);
		},
		close: async () => {
			await Promise.all([wan?.close(), pool.close()]);
		},
	};
}

/**
 * Returns why a node may not join, using Consul's messages, or undefined if it may. Members that are neither servers
 * nor clients are accepted.
 */
function findRejectionReason(node: RemoteNode, config: RuntimeConfig, self: AgentMemberRecord): string | undefined {
	const tags = decodeTags(node.meta);
	const role = tags.get("role");
	if (role !== "consul" && role !== "node") return undefined;

	const datacenter = tags.get("dc") ?? "";
	if (datacenter !== config.datacenter) return `Member '${node.name}' part of wrong datacenter '${datacenter}'`;

	const id = tags.get("id");
	const isGone = node.status === "left" || node.status === "dead";
	const hasSameId = id !== undefined && id === self.tags["id"];
	if (hasSameId && node.name !== self.name && !isGone)
		return `Member '${node.name}' has conflicting node ID '${id}' with this agent's ID`;
	return undefined;
}
