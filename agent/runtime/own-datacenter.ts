import { DiscoError } from "../../lib/errors.ts";
import { nodeDisk, nodeNetwork, recordSources, requestSource, withSource } from "../../lib/node/index.ts";
import type { RuntimeConfig } from "../config/index.ts";
import type { EventAudience } from "../datacenter/index.ts";
import type { GuardedEndpoints, UserEvent } from "../endpoints/index.ts";
import type { RpcTls } from "../enrollment/credentials/index.ts";
import { changeIdentity } from "../enrollment/identity/index.ts";
import { createSelfMember, type LanPool, maintenanceTag, openPool, staleAddressesTag } from "../gossip/pool/index.ts";
import type { AgentMemberRecord, LocalAgent } from "../local/index.ts";
import { countClientCalls, countMemberEvents } from "../metrics/index.ts";
import { type PermissionsSource, UseLog } from "../security/policy/index.ts";
import { recordRegistrationUses, reportUses } from "../security/tokens/index.ts";
import { observesUses } from "./access.ts";
import type { AgentContext } from "./agent-context.ts";
import { type ClientConnection, clientEndpoints } from "./client-endpoints.ts";
import { createTraceExporter } from "./send-telemetry.ts";
import { type RunningServer, startServer } from "./server.ts";
import type { ServerDependencies } from "./server-dependencies.ts";

/** This agent's connection to its datacenter. */
export interface OwnDatacenter {
	/** Reads and writes the datacenter's state, either locally (on a server) or through a server. */
	readonly endpoints: GuardedEndpoints;
	/** Resolves tokens to their permissions at this agent; undefined while ACLs are disabled. */
	readonly permissions: PermissionsSource | undefined;
	/** Undefined on a client agent. */
	readonly server: RunningServer | undefined;
	/** Undefined if gossip is disabled. */
	readonly pool: LanPool | undefined;
	/** Returns the members of the pool, this agent first. */
	members(): readonly AgentMemberRecord[];
	/** Calls `listener` with each user event for this agent, until the returned function is called. */
	onUserEvent(listener: (event: UserEvent) => void): () => void;
	/** Sets the function that is called when a server has actions for this agent. */
	onActions(listener: () => void): void;
	/**
	 * Reports that the catalog now has the current addresses of this agent's containers, by removing the gossip tag that
	 * `isBehind` set.
	 */
	readonly caughtUp: () => void;
	/** Tells the other agents whether this node is in maintenance. Returns whether that is a change. */
	announceMaintenance(isOn: boolean): boolean;
}

/**
 * Opens the state (on servers), the endpoints and the gossip pool. They are opened together because they depend on each
 * other: the endpoints find the servers in the pool, and the pool reports its changes to the server. `onUnusable` is
 * called when this agent has to stop, because another agent has the same name, or because its data was written by a
 * newer version.
 */
export async function openOwnDatacenter(
	context: AgentContext,
	deps: {
		readonly rpcTls: RpcTls;
		readonly wrapServed: ServerDependencies["wrapServed"];
		readonly localServices: EventAudience["services"];
		/** Returns the registrations at this agent, or undefined while they are not loaded. */
		readonly local: () => LocalAgent | undefined;
		readonly onUnusable: () => void;
		/** Whether the catalog may contain outdated addresses of this agent's containers. */
		readonly isBehind: boolean;
		readonly isInMaintenance: boolean;
	},
): Promise<OwnDatacenter> {
	const { config, active, nodeId, tokens, clock, activity, random, metrics, logger, opened } = context;
	const { rpcTls } = deps;
	const countMember = countMemberEvents(metrics, clock);
	const eventListeners = new Set<(event: UserEvent) => void>();
	let pool: LanPool | undefined;
	let actionsListener = () => {};
	const onActions = () => actionsListener();

	// Collects the permissions that tokens use without a matching rule, with the address that each request came from.
	const uses = new UseLog(() => {
		const address = requestSource();
		// Programs on this machine connect over loopback, which would not identify the machine, so record its advertised
		// address instead.
		return address === "127.0.0.1" || address === "::1" ? config.advertiseAddress : address;
	}, clock.monotonicMs);

	const sharedDeps = {
		uses,
		config,
		active,
		tokens,
		pool: () => pool,
		clock,
		random,
		network: rpcTls.networkTo(config.datacenter),
		logger,
		sendEvent: (event: UserEvent) => pool?.send(event),
		eventAudience: {
			node: config.nodeName,
			services: deps.localServices,
			onEvent: (event: UserEvent) => {
				for (const listener of eventListeners) listener(event);
			},
		},
	};

	const server = config.server
		? await startServer({
				...sharedDeps,
				activity,
				onActions,
				onUnusable: deps.onUnusable,
				wrapServed: deps.wrapServed,
				nodeId,
				rpcTls,
				metrics,
				queue: context.queue,
				sendTraces: createTraceExporter(context),
				stopping: context.stopping,
				opened,
			})
		: undefined;
	const connection = server ?? openClient(sharedDeps, context);
	const endpoints = server?.endpoints ?? countClientCalls(connection.endpoints, metrics);

	let { isBehind, isInMaintenance } = deps;
	const buildTags = (current: RuntimeConfig) => ({
		...createSelfMember(current, nodeId).tags,
		...server?.capacity.tags(),
		...(isBehind ? { [staleAddressesTag]: "1" } : {}),
		...(isInMaintenance ? { [maintenanceTag]: "1" } : {}),
	});
	const self = { ...createSelfMember(config, nodeId), tags: buildTags(config) };

	pool = await openPool({
		config,
		self,
		isAlone: server?.isAlone ?? false,
		dataDir: config.dev ? "" : config.dataDir,
		clock,
		random,
		network: nodeNetwork,
		disk: nodeDisk,
		logger: logger.named("agent.server.serf.lan"),
		wanLogger: logger.named("agent.server.serf.wan"),
		joinsWan: config.server && config.ports.serfWan > 0,
		fetchKey: (reference) => fetchGossipKey(reference, context, endpoints),
		// Save a new gossip key in the identity file, so that a copy of that file alone is enough to rejoin the cluster.
		onKey: async (key) => {
			if (config.identity !== undefined)
				await changeIdentity(config.dataDir, (identity) =>
					identity.gossipKey === key ? identity : { ...identity, gossipKey: key },
				);
		},
		onWanChange: () => {
			activity.notify();
			server?.datacenters.serversChanged();
		},
		onUserEvent: (event) => endpoints.event?.receive(event),
		onActions,
		onMember: (member, hasExpired) => {
			activity.notify();
			countMember(member);
			server?.cluster.memberChanged(member, hasExpired);
		},
		onNameConflict: deps.onUnusable,
	});
	opened.push(() => pool?.close());

	let announcedConfig = config;
	const announceTags = () => pool?.setTags(buildTags(announcedConfig));
	server?.capacity.onTagsChanged(announceTags);
	// The tags may have changed while the pool was being opened.
	if (JSON.stringify(buildTags(config)) !== JSON.stringify(self.tags)) announceTags();
	server?.cluster.begin();

	let isReporting = false;

	// Starts reporting the collected permission uses to the servers, if the configuration calls for it and reporting has
	// not started yet.
	function startReportingUses({ acl }: RuntimeConfig): void {
		recordSources(acl.countsOnly === true);
		if (isReporting || !observesUses(acl)) return;
		isReporting = true;

		const { acl: aclEndpoints } = endpoints;
		opened.push(
			reportUses({
				uses,
				acl: () => aclEndpoints,
				token: tokens.forAgent,
				clock,
				logger: logger.named("agent.acl"),
				recordImplicitUses: async () => {
					const { permissions } = connection;
					const local = deps.local();
					if (permissions === undefined || local === undefined || !observesUses(active.current().config.acl)) return;
					await withSource(
						() => config.advertiseAddress,
						() => recordRegistrationUses(local, { permissions, tokens, nodeName: config.nodeName }),
					);
				},
			}),
		);
	}

	startReportingUses(config);

	// A reload changes the ACL, gossip encryption and TLS settings only in a cluster that is being secured in stages. In
	// other clusters, each agent has to be restarted.
	active.onReload((next) => async () => {
		if (next.config.identity?.stage === undefined) return;
		connection.replaceAccess(next.config);
		await pool?.encrypt(next.config.gossip);
		// Announce the new tags, because Consul's clients use TLS for all connections only if a server's tags advertise it.
		announcedConfig = next.config;
		announceTags();
		startReportingUses(next.config);
	});

	return {
		endpoints,
		get permissions() {
			return connection.permissions;
		},
		server,
		pool,
		members: () => pool?.members() ?? [self],
		onUserEvent(listener) {
			eventListeners.add(listener);
			return () => eventListeners.delete(listener);
		},
		caughtUp() {
			if (!isBehind) return;
			isBehind = false;
			announceTags();
		},
		announceMaintenance(isOn) {
			if (isOn === isInMaintenance) return false;
			isInMaintenance = isOn;
			announceTags();
			return true;
		},
		onActions(listener) {
			actionsListener = listener;
		},
	};
}

/**
 * Fetches a gossip key from the leader. `reference` identifies the key without revealing it. Only agents that belong to
 * the cluster can do this.
 */
async function fetchGossipKey(
	reference: Uint8Array,
	{ config, tokens }: AgentContext,
	{ enrollment }: GuardedEndpoints,
): Promise<Uint8Array> {
	if (enrollment === undefined) throw new DiscoError("MEMBERSHIP_OFF", "no server can provide this gossip key");
	const text = Buffer.from(reference).toString("base64");
	const key = await enrollment.gossipKey(config.nodeName, text, { datacenter: "", token: tokens.forAgent() });
	return new Uint8Array(Buffer.from(key, "base64"));
}

function openClient(deps: Parameters<typeof clientEndpoints>[0], { opened }: AgentContext): ClientConnection {
	const connection = clientEndpoints(deps);
	opened.push(() => connection.endpoints.close());
	return connection;
}
