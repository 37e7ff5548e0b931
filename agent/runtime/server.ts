import type { Trace } from "../../lib/api/index.ts";
import type { Clock, Listener, Network, Random } from "../../lib/env/index.ts";
import { DiscoError, errorCode, errorMessage } from "../../lib/errors.ts";
import type { FairQueue } from "../../lib/fair-queue/index.ts";
import { hostPort } from "../../lib/ip-address.ts";
import type { Logger } from "../../lib/log/index.ts";
import type { Metrics } from "../../lib/metrics/index.ts";
import { type AclSettings, type ServerRights, tokenElsewhere } from "../access/index.ts";
import type { UseLog } from "../acl/index.ts";
import type { RuntimeConfig } from "../config/index.ts";
import type { EventAudience } from "../datacenter/index.ts";
import type { AclEndpoints, Endpoints, Explain, GuardedEndpoints, UserEvent } from "../endpoints/index.ts";
import { encodeCommand } from "../fsm/index.ts";
import { answerFilters } from "../http/index.ts";
import type { AgentTokens } from "../local/index.ts";
import {
	askKeyrings,
	callServer,
	createForwardingEndpoints,
	createGrpcService,
	createServedMethods,
	type DatacenterEndpoints,
	type GrpcService,
	listenOnServerPort,
	methods,
	routeToDatacenters,
	serveSnapshots,
} from "../rpc/index.ts";
import type { StateStore } from "../state/index.ts";
import { type Access, type ChangingAccess, openAccess } from "./access.ts";
import { aclSettings, aclStored } from "./acl-settings.ts";
import type { ActiveConfig } from "./active-config.ts";
import { agentPool } from "./agent-actions.ts";
import { bounded } from "./closers.ts";
import { aliveServers, type Cluster, type CommonClock, commonClock, openCluster } from "./cluster/index.ts";
import { openDatacenters } from "./datacenters.ts";
import { applyHistoryRules } from "./history-rules.ts";
import { requireLog } from "./lost-log.ts";
import { type AgentMetricName, registerServerGauges, timeWrites, traceChanges } from "./metrics/index.ts";
import { encodeUserEvent, type LanPool } from "./pool/index.ts";
import { protectServices } from "./protect-services.ts";
import type { RpcTls } from "./rpc-tls.ts";
import {
	addManagementToken,
	currentSealKey,
	followAuthority,
	foundCluster,
	membershipSettings,
	refuseRemoved,
	removedNodes,
	serveJoin,
} from "./security/index.ts";
import { leaveLeadership } from "./security/stages/leave-leadership.ts";
import { createServerEndpoints } from "./server-endpoints.ts";
import { openEngine, type StateEngine } from "./state-engine.ts";

/** Limits how long a follower waits for a new token from the leader before it answers the request that created it. */
const aclStoredMsMax = 1_000;
/** Time-out for asking another server for its time. */
const clockTimeoutMs = 5_000;

/** The part of an agent that only servers have. */
export interface RunningServer {
	/** Answers from this server's state where possible. */
	readonly endpoints: GuardedEndpoints;
	/** The rights of tokens; undefined while ACLs are off. */
	readonly rights: ServerRights | undefined;
	/** Checks requests as another configuration says, and admits agents if it has an identity. */
	replaceAccess(config: RuntimeConfig): void;
	/** Calls `changed` whenever `replaceAccess` was called. */
	onAccess(changed: () => void): void;
	/** Creates a token that may do everything, unless it exists. */
	addManagementToken(secretId: string): Promise<void>;
	readonly engine: StateEngine;
	readonly cluster: Cluster;
	readonly datacenters: DatacenterEndpoints;
	/** Applies `kv_history`. If the server has a replicated log, only the leader does this. */
	keepHistory(): Promise<void>;
	/** Sets the function that explains requests for client agents. Until then, they get an error. */
	explainWith(explain: Explain): void;
	/** Keeps answering for a while, until the other agents know that this server leaves. */
	drain(): Promise<void>;
}

export interface ServerParts {
	readonly config: RuntimeConfig;
	readonly active: Pick<ActiveConfig, "current">;
	readonly tokens: AgentTokens;
	readonly nodeId: string;
	/** Returns the gossip pool, or undefined while it is not open. */
	readonly pool: () => LanPool | undefined;
	readonly clock: Clock;
	readonly random: Random;
	/** The network for connections to servers of this datacenter. */
	readonly network: Network;
	readonly rpcTls: RpcTls;
	readonly metrics: Metrics<AgentMetricName>;
	/** Decides when calls of other agents run. */
	readonly queue: FairQueue;
	/** Sends the ways of changes to OTLP receivers, if there are any. */
	readonly sendTraces: (traces: readonly Trace[]) => Promise<void>;
	readonly logger: Logger;
	readonly sendEvent: (event: UserEvent) => void;
	readonly eventAudience: EventAudience;
	/** Called when this server has actions for its own agent. */
	readonly onActions: () => void;
	/** Called when this agent has to stop, because it cannot read its data. */
	readonly onUnusable: () => void;
	/** Records what tokens do without a rule, if `observesUses`. */
	readonly uses: UseLog;
	/** Resolves if the agent has to stop. After the start, the server is closed like everything else. */
	readonly stopping: Promise<void> | undefined;
	/** Functions that close what was opened. They are called in reverse order. */
	readonly opened: (() => Promise<void> | void)[];
}

/**
 * Opens the state and the server port. Fails with `LOG_*`, `PEERS_INVALID`, `ADDRESS_IN_USE`, `ADDRESS_NOT_AVAILABLE`.
 */
export async function startServer(parts: ServerParts): Promise<RunningServer> {
	const { config, tokens, nodeId, clock, random, network, metrics, logger, opened } = parts;
	const self = { id: nodeId, address: hostPort(config.advertiseAddress, config.ports.server) };
	const hasLog = !config.dev && config.dataFolder !== "" && config.engine === undefined;
	const ownLog = hasLog ? await requireLog(config.dataFolder, { ...config, nodeId }) : undefined;
	const engine = await openEngine(config, self, {
		...{ network, logger: logger.named("agent.log") },
		onNewerData: parts.onUnusable,
	});
	const { log, leadership, raft } = engine;
	opened.push(() => log.close());
	if (raft !== undefined) opened.push(() => raft.close());
	let isStarting = true;
	// A log in etcd waits until etcd answers. Closing it ends the start with an error.
	if (engine.etcd !== undefined) void parts.stopping?.then(() => (isStarting ? log.close() : undefined));
	await log.start();
	await ownLog?.begun();
	isStarting = false;

	const members = () => parts.pool()?.members() ?? [];
	const cluster = openCluster({
		config,
		self,
		engine,
		members,
		forceLeave: async (name) => parts.pool()?.forceLeave(name, { prune: false }),
		endpoints: () => own,
		clock,
		network,
		logger: logger.named("agent.server"),
	});
	opened.push(() => cluster.close());
	registerServerGauges(metrics, { engine, cluster, clock });
	engine.store.observe({ restored: () => cluster.restored() });
	const datacenters = openDatacenters({
		...parts,
		networkTo: parts.rpcTls.networkTo,
		tokenElsewhere: tokenElsewhere(() => engine.store.acl),
	});
	opened.push(() => datacenters.close());
	const aclOf = (present: RuntimeConfig): { readonly acl?: AclSettings } => {
		const settings = aclSettings(present, {
			logger: logger.named("agent.server"),
			replicationToken: tokens.forReplication,
			aclOf: (name) => datacenters.endpointsOf(name).acl,
		});
		return settings === undefined ? {} : { acl: { ...settings, uses: parts.uses } };
	};
	const present: { acl?: AclSettings } = aclOf(config);
	let openAcl: (settings: AclSettings) => AclEndpoints;
	if (leadership !== undefined) {
		const stop = leaveLeadership({
			...{ store: engine.store, leadership, clock, logger: logger.named("agent.server") },
			hasKey: () => parts.active.current().config.identity?.authorityKey !== undefined,
			isAlive: (id) => cluster.servers().some((each) => each.id === id && each.status === "alive"),
			transfer: async (id) => cluster.serverPool?.transferLeadership(id),
		});
		opened.push(stop);
	}
	const closeRefused = parts.rpcTls.judge(refuseRemoved(engine.store));
	engine.store.observe({ membershipChanged: closeRefused, restored: closeRefused });
	if (config.givesCertificates) {
		opened.push(followAuthority({ store: engine.store, clock }, parts.rpcTls.acceptClientsOf));
	}
	const common = openCommonClock(parts, cluster);
	const protection = protectServices(engine, {
		...{ active: parts.active, metrics, clock: common, logger: logger.named("agent.server") },
		event: () => own.event,
	});
	opened.push(protection.close);
	let own: Endpoints = createServerEndpoints({
		...engine,
		protection,
		clock: common,
		isClockCompared: common.isCompared,
		random,
		logger: logger.named("agent.server"),
		datacenter: config.datacenter,
		domain: config.dns.domain,
		datacenters,
		...present,
		offerAcl: (open) => {
			openAcl = open;
		},
		membership: () =>
			membershipSettings(parts.active.current().config, {
				servers: () => cluster.peerAddresses(),
				members,
				keyring: () => own.operator?.keyring,
				pool: parts.pool,
				wanMembers: () => parts.pool()?.wan?.members() ?? [],
				replicationToken: tokens.forReplication,
				membershipOf: (name) => datacenters.endpointsOf(name).membership,
			}),
		sessionTtlMinMs: config.cluster.sessionTtlMinMs,
		leaderAddress: () => cluster.leaderAddress(),
		peerAddresses: () => cluster.peerAddresses(),
		serverPool: cluster.serverPool,
		agents: agentPool({ node: config.nodeName, pool: parts.pool, onOwnActions: parts.onActions }),
		sendEvent: parts.sendEvent,
		sendEventElsewhere: (event, { datacenter, token }) =>
			datacenters.spreadEvent(datacenter, { name: event.name, payload: encodeUserEvent(event).payload, token }),
		keyring: askKeyrings({
			datacenter: config.datacenter,
			nodeName: config.nodeName,
			pool: parts.pool,
			datacenters: () => datacenters.names(),
			removedNodes: () => removedNodes(engine.store),
			operatorOf: (name) => datacenters.endpointsOf(name).operator,
		}),
		eventAudience: parts.eventAudience,
		timeWrite: timeWrites(metrics),
		offerWaiting: (waiting) => metrics.gauge("rpc.queries_blocking", waiting),
	});
	const { consumers } = own;
	if (consumers !== undefined) {
		const leads = () => log.state().role === "leader";
		opened.push(traceChanges({ consumers, leads, metrics, send: parts.sendTraces, clock: common, logger }));
	}
	const found = (present: RuntimeConfig) => {
		if (own.acl === undefined) return;
		foundCluster(present, {
			store: engine.store,
			acl: own.acl,
			leadership,
			write: (change) => log.propose(encodeCommand({ kind: "membership", change })),
			clock: common,
			logger: logger.named("agent.server"),
		});
	};
	found(config);
	const accessListeners: (() => void)[] = [];
	const access: ChangingAccess = openAccess(own, config, {
		...{ tokens, clock: common, store: engine.store, uses: parts.uses },
		logger: logger.named("agent.acl"),
	});
	const guarded = access.endpoints;
	const endpoints = routeToDatacenters({
		own:
			leadership === undefined ? guarded : answeringAmongOthers(parts, { own: guarded, cluster, store: engine.store }),
		datacenter: config.datacenter,
		endpointsOf: (name) => datacenters.endpointsOf(name),
	});
	const grpc = createGrpcService(endpoints);
	engine.store.observe({ restored: () => grpc.restored() });
	opened.push(() => grpc.close());
	let explain: Explain = async () => {
		throw new DiscoError("ACL_EXPLAIN_ELSEWHERE", "the server is starting; try again", { retryable: true });
	};
	const listener = await listen(parts, engine, {
		endpoints,
		grpc,
		cluster,
		datacenters,
		access,
		explain: (...asked) => explain(...asked),
	});
	opened.push(() => listener?.close());
	const keepHistory = applyHistoryRules(config, { engine, kv: own.kv, clock, logger });
	return {
		endpoints,
		get rights() {
			return access.rights;
		},
		replaceAccess(next) {
			const { acl } = aclOf(next);
			if (own.acl === undefined && acl !== undefined) {
				own = { ...own, acl: openAcl(acl) };
				found(next);
			}
			// The endpoints keep the first settings.
			if (acl !== undefined) present.acl = Object.assign(present.acl ?? acl, acl);
			access.replace(own, next);
			for (const changed of accessListeners) changed();
		},
		onAccess: (changed) => void accessListeners.push(changed),
		addManagementToken: async (secretId) => {
			if (own.acl !== undefined) await addManagementToken(secretId, engine.store, own.acl);
		},
		engine,
		cluster,
		datacenters,
		keepHistory,
		explainWith: (given) => {
			explain = given;
		},
		drain: () =>
			cluster.standsAlone()
				? Promise.resolve()
				: new Promise((resolve) => void clock.after(config.cluster.leaveDrainMs, resolve)),
	};
}

/** Returns the clock for everything that the servers share, such as the ages of tokens. */
function openCommonClock({ config, network, clock, logger, opened }: ServerParts, cluster: Cluster): CommonClock {
	const common = commonClock({
		clock,
		others: () => aliveServers(cluster.servers(), config.nodeName),
		timeOf: async (address) => {
			const question = { method: methods.clock, timeoutMs: clockTimeoutMs };
			return (await callServer({ network, clock }, address, question)).NowMs;
		},
		isAlone: () => cluster.standsAlone(),
		logger: logger.named("agent.server"),
	});
	opened.push(common.close);
	common.begin();
	return common;
}

/** Returns endpoints that forward to the leader what this server cannot answer as a follower. */
function answeringAmongOthers(
	{ config, network, clock, random, logger, opened }: ServerParts,
	{ own, cluster, store }: { readonly own: GuardedEndpoints; readonly cluster: Cluster; readonly store: StateStore },
): GuardedEndpoints {
	// Indexes of the primary datacenter mean nothing in others.
	const isPrimary = config.primaryDatacenter === config.datacenter;
	const forwarding = createForwardingEndpoints({
		network,
		clock,
		random,
		logger: logger.named("agent.server.rpc"),
		datacenter: config.datacenter,
		own,
		leads: () => cluster.leadership.leads(),
		leaderAddress: () => cluster.leaderAddress(),
		servers: () => aliveServers(cluster.servers(), config.nodeName),
		event: undefined,
		holdTimeoutMs: config.cluster.rpcHoldMs,
		...(isPrimary ? { untilAclStored: (index) => bounded(aclStored(store, index), aclStoredMsMax) } : {}),
	});
	opened.push(() => forwarding.close());
	return forwarding;
}

/** Opens the server port. Returns undefined if the port is off and not needed, or if another agent uses it in dev mode. */
async function listen(
	{ config, active, pool, network, rpcTls, queue, clock, logger }: ServerParts,
	engine: StateEngine,
	{
		endpoints,
		grpc,
		cluster,
		datacenters,
		access,
		explain,
	}: {
		readonly endpoints: GuardedEndpoints;
		readonly grpc: GrpcService;
		readonly cluster: Cluster;
		readonly datacenters: DatacenterEndpoints;
		readonly access: Access;
		readonly explain: Explain;
	},
): Promise<Listener | undefined> {
	const { server: port } = config.ports;
	if (port < 0) {
		if (config.bootstrap || cluster.standsAlone()) return undefined;
		throw new DiscoError(
			"CONFIG_INVALID",
			"ports.server is -1, but servers reach each other through this port; set it, or run a single server with -bootstrap",
		);
	}
	try {
		return await listenOnServerPort({
			network,
			clock,
			host: config.bindAddress,
			port,
			...config.cluster.serverPort,
			queue,
			methods: createServedMethods(endpoints, {
				datacenter: config.datacenter,
				filters: answerFilters,
				logState: () => engine.log.state(),
				raftServers: () => engine.raft?.serverIds() ?? [],
				nowMs: () => clock.nowMs(),
				explain,
				autoEncrypt: () => (active.current().config.givesCertificates ? rpcTls.verification() : undefined),
				fireEvent: async (datacenter, event) => {
					if (datacenter !== "" && datacenter !== config.datacenter) {
						return datacenters.spreadEvent(datacenter, event);
					}
					await access.requireEvent(event.token, event.name);
					pool()?.spread(event.name, event.payload);
				},
			}),
			onRaft: async (connection) => engine.raft?.serve(connection),
			onSnapshot: serveSnapshots(endpoints),
			...rpcTls,
			onJoin: serveJoin({
				membership: () => endpoints.membership,
				sealKey: () => currentSealKey(active.current().config, engine.store),
				clock,
				logger: logger.named("agent.join"),
			}),
			onGrpc: (connection) => grpc.serve(connection),
		});
	} catch (error) {
		if (errorCode(error) !== "ADDRESS_IN_USE") throw error;
		if (!config.dev) {
			const text = `RPC: ${errorMessage(error)}; stop the other program or choose another port (ports.server, -server-port)`;
			throw new DiscoError("ADDRESS_IN_USE", text, { cause: error });
		}
		logger.warn(`other agents cannot reach this server: ${errorMessage(error)} (ports.server)`);
		return undefined;
	}
}
