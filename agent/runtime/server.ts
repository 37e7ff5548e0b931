import type { Clock } from "../../lib/env/index.ts";
import { DiscoError } from "../../lib/errors.ts";
import type { Logger } from "../../lib/log/index.ts";
import { hostPort } from "../../lib/net/ip-address.ts";
import { nodeDisk } from "../../lib/node/index.ts";
import { readMemoryLimits } from "../../lib/start/heap.ts";
import type { RuntimeConfig } from "../config/index.ts";
import { recordGivenUp, recordKnownLog, requireLog, requireNotGivenUp } from "../data-directory/index.ts";
import type { AclEndpoints, Endpoints, Explain, GuardedEndpoints } from "../endpoints/index.ts";
import {
	addManagementToken,
	followCa,
	followRemovals,
	handLeadershipToSigner,
	initializeClusterState,
} from "../enrollment/credentials/index.ts";
import { encodeCommand } from "../fsm/index.ts";
import { aliveServers, isLoneServer, type LanPool, loneServerHost, loneServerText } from "../gossip/pool/index.ts";
import { type Cluster, type CommonClock, createCommonClock, openCluster, type StateEngine } from "../leader/index.ts";
import { registerServerGauges, traceChanges } from "../metrics/index.ts";
import type { Server } from "../raft/index.ts";
import { callServer, createForwardingEndpoints, createGrpcService, methods, routeToDatacenters } from "../rpc/index.ts";
import { remoteTokenMapper, type ServerPermissions } from "../security/authorization/index.ts";
import type { StateStore } from "../state/index.ts";
import { openAccess, type ReplaceableAccess } from "./access.ts";
import { waitForAclIndex } from "./acl-settings.ts";
import { guardMemory, watchCapacity } from "./capacity/index.ts";
import { waitAtMost } from "./closers.ts";
import { openDatacenters } from "./datacenters.ts";
import { checkExternalServices } from "./external-checks.ts";
import { applyHistoryRules } from "./history-rules.ts";
import { loadContactMs, startLeaderRecords } from "./leader-records.ts";
import { type LocalEndpoints, openLocalEndpoints } from "./local-endpoints.ts";
import type { ServerCore, ServerDependencies } from "./server-dependencies.ts";
import { openServerPort } from "./server-port.ts";
import { openEngine } from "./state-engine.ts";

/**
 * A follower that forwards the creation of a token waits until the token has been replicated back, so that the caller
 * can use it immediately. This is the longest that it waits.
 */
const aclStoredMsMax = 1_000;
/** The timeout for fetching another server's time. */
const clockTimeoutMs = 5_000;

/** The part of an agent that only servers have. */
export interface RunningServer extends ServerCore {
	/** Whether this server listens for other agents only on loopback (lone-server.ts). */
	readonly isAlone: boolean;
	/** Serves requests from this server's state where possible. */
	readonly endpoints: GuardedEndpoints;
	/** Returns endpoints that use this server's state and do not check tokens. */
	unguardedEndpoints(): Endpoints;
	/** Resolves the permissions of tokens; undefined while ACLs are off. */
	readonly permissions: ServerPermissions | undefined;
	/**
	 * Applies the access control settings of a new configuration. If the configuration includes a cluster identity, the
	 * server also starts admitting new agents.
	 */
	replaceAccess(config: RuntimeConfig): void;
	/** Calls `changed` after each call to `replaceAccess`. */
	onAccessChanged(changed: () => void): void;
	/** Creates a token with full permissions, unless it already exists. */
	addManagementToken(secretId: string): Promise<void>;
	/**
	 * Writes the `kv_history` setting (which keys keep their previous values) to the state. With a replicated log, only
	 * the leader does this.
	 */
	writeHistoryRules(): Promise<void>;
	/** Starts the components that need the gossip pool. */
	poolOpened(pool: LanPool): void;
	/**
	 * Sets the function that explains ACL decisions to client agents. Until it is set, their requests for an explanation
	 * fail.
	 */
	setExplainHandler(explain: Explain): void;
	/** Keeps serving requests for a while, so that the other agents have time to learn that this server is leaving. */
	drain(): Promise<void>;
}

/**
 * Starts the server components of an agent: loads the state, creates the endpoints and opens the server port. Fails
 * with `LOG_*`, `PEERS_INVALID`, `SERVER_GIVEN_UP`, `ADDRESS_IN_USE` or `ADDRESS_NOT_AVAILABLE`.
 */
export async function startServer(deps: ServerDependencies): Promise<RunningServer> {
	const { config, tokens, clock, activity, metrics, logger, opened } = deps;
	const self = { id: deps.nodeId, address: hostPort(config.advertiseAddress, config.ports.server) };

	const storedContactMs = await loadContactMs(deps);
	const engine = await startEngine(deps, self);
	engine.store.onActivity(() => activity.notify());
	engine.leadership?.observe(() => activity.notify());

	const core = openCore(deps, { self, engine, endpoints: () => local.current() });
	const { cluster } = core;

	startCaDuties(deps, core);
	const poolOpened = await followRemovals(deps, engine.store);

	const commonClock = openCommonClock(deps, cluster);
	startLeaderRecords(deps, core, { clock: commonClock, storedContactMs });
	const local: LocalEndpoints = openLocalEndpoints(deps, core, commonClock);

	const { tools, kv } = local.current();
	const isLeader = () => engine.log.state().role === "leader";
	opened.push(
		checkExternalServices({
			endpoints: local.current,
			isLeader,
			clock,
			activity,
			logger: logger.named("agent.server"),
		}),
	);
	if (tools !== undefined) {
		opened.push(traceChanges({ tools, isLeader, metrics, send: deps.sendTraces, clock: commonClock, logger }));
	}

	const initializeCluster = (current: RuntimeConfig) =>
		initializeClusterIfAclsOn(current, { engine, acl: local.current().acl, clock: commonClock, logger });
	initializeCluster(config);

	const accessListeners: (() => void)[] = [];
	const access: ReplaceableAccess = openAccess(local.current(), config, {
		tokens,
		clock: commonClock,
		store: engine.store,
		logState: () => engine.log.state(),
		uses: deps.uses,
		logger: logger.named("agent.acl"),
	});

	const endpoints = createRoutedEndpoints(deps, core, access.endpoints);
	const servedEndpoints = deps.wrapServed(endpoints);
	const grpc = createGrpcService(servedEndpoints);
	engine.store.observe({ onRestored: () => grpc.onRestored() });
	opened.push(() => grpc.close());

	let explain: Explain = async () => {
		throw new DiscoError("ACL_EXPLAIN_ELSEWHERE", "the server is starting; try again", { retryable: true });
	};
	const isAlone = await isLoneServer(config, { raftServerCount: engine.raft?.serverIds().length ?? 1, disk: nodeDisk });
	if (isAlone) logger.named("agent").info(loneServerText);
	const listener = await openServerPort(deps, core, {
		host: isAlone ? loneServerHost : config.bindAddress,
		endpoints: servedEndpoints,
		grpc,
		access,
		explain: (...args) => explain(...args),
	});
	opened.push(() => listener?.close());

	const writeHistoryRules = applyHistoryRules(config, { engine, kv, clock, logger });

	return {
		isAlone,
		endpoints,
		unguardedEndpoints: local.current,
		get permissions() {
			return access.permissions;
		},
		replaceAccess(next) {
			if (local.reconfigure(next)) initializeCluster(next);
			access.replace(local.current(), next);
			for (const changed of accessListeners) changed();
		},
		onAccessChanged: (changed) => void accessListeners.push(changed),
		addManagementToken: async (secretId) => {
			const { acl } = local.current();
			if (acl !== undefined) await addManagementToken(secretId, engine.store, acl);
		},
		...core,
		writeHistoryRules,
		poolOpened,
		setExplainHandler: (handler) => {
			explain = handler;
		},
		drain: () =>
			cluster.standsAlone()
				? Promise.resolve()
				: new Promise((resolve) => void clock.after(config.cluster.leaveDrainMs, resolve)),
	};
}

type Self = Pick<Server, "id" | "address">;

/** Opens the log and waits until the state has been loaded from it. */
async function startEngine(deps: ServerDependencies, self: Self): Promise<StateEngine> {
	const { config, nodeId, network, logger, opened } = deps;
	const hasLog = !config.dev && config.dataDir !== "" && config.engine === undefined;
	// If the log is stored in the data directory, check that the directory is consistent with the previous run, for
	// example that the log has not been lost.
	const logGuard = hasLog ? await requireLog(config.dataDir, { ...config, nodeId }) : undefined;
	if (hasLog) await requireNotGivenUp(config.dataDir);

	const engine = await openEngine(config, self, {
		network,
		logger: logger.named("agent.log"),
		onNewerData: deps.onUnusable,
	});

	const { log, raft } = engine;
	opened.push(() => log.close());
	if (raft !== undefined) opened.push(() => raft.close());
	guardMemory(engine.store, readMemoryLimits(), logger.named("agent.server"));

	let isStarting = true;
	// With etcd, `log.start()` waits until etcd responds. Closing the log aborts that wait with an error.
	if (engine.etcd !== undefined) void deps.stopping?.then(() => (isStarting ? log.close() : undefined));
	await log.start();
	await logGuard?.recordLogCreated();
	if (engine.etcd !== undefined) await recordKnownLog(config, engine.etcd.log.logId);
	isStarting = false;
	return engine;
}

/** Opens the components that the endpoints depend on: cluster membership, other datacenters and the quota. */
function openCore(
	deps: ServerDependencies,
	{
		self,
		engine,
		endpoints,
	}: { readonly self: Self; readonly engine: StateEngine; readonly endpoints: () => Endpoints },
): ServerCore {
	const { config, clock, activity, network, metrics, logger, opened } = deps;

	const cluster = openCluster({
		config,
		self,
		engine,
		members: () => deps.pool()?.members() ?? [],
		forceLeave: async (name) => deps.pool()?.forceLeave(name, { prune: false }),
		endpoints,
		recovery: {
			connectAnonymously: deps.rpcTls.connectAnonymously,
			onGivenUp(by) {
				// Close the log first, so that this server confirms no more writes.
				const closed = engine.log.close();
				const recorded = recordGivenUp(config.dataDir, by, logger.named("agent.server"));
				// The shutdown waits for the log again, and reports its errors.
				void Promise.allSettled([closed, recorded]).then(deps.onUnusable);
			},
		},
		clock,
		activity,
		network,
		logger: logger.named("agent.server"),
	});
	opened.push(() => cluster.close());

	registerServerGauges(metrics, { engine, cluster, clock });
	engine.store.observe({ onRestored: () => cluster.onRestored() });

	const datacenters = openDatacenters({
		...deps,
		networkTo: deps.rpcTls.networkTo,
		mapOutgoingToken: remoteTokenMapper(() => engine.store.acl),
	});
	opened.push(() => datacenters.close());

	const members = () => deps.pool()?.members() ?? [];
	const capacity = watchCapacity({ config, engine, members, metrics, activity, logger: logger.named("agent.server") });
	opened.push(capacity.close);

	return { engine, cluster, datacenters, capacity };
}

/**
 * Sets up the server's CA duties. A leader without the CA key transfers leadership to a server that has it. With
 * `auto_encrypt.allow_tls`, the server also accepts client certificates that its datacenter's CA has signed.
 */
function startCaDuties(deps: ServerDependencies, { engine, cluster }: ServerCore): void {
	const { config, clock, logger, opened } = deps;

	const { leadership } = engine;
	if (leadership !== undefined) {
		const stop = handLeadershipToSigner({
			store: engine.store,
			leadership,
			clock,
			logger: logger.named("agent.server"),
			hasKey: () => deps.active.current().config.identity?.authorityKey !== undefined,
			isAlive: (id) => cluster.servers().some((each) => each.id === id && each.status === "alive"),
			transfer: async (id) => cluster.serverPool?.transferLeadership(id),
		});
		opened.push(stop);
	}

	if (config.issuesCertificates) {
		opened.push(followCa({ store: engine.store, clock }, deps.rpcTls.acceptClientsOf));
	}
}

/** Writes the CA and the first tokens of a new cluster to the state. Does nothing while ACLs are off. */
function initializeClusterIfAclsOn(
	config: RuntimeConfig,
	{
		engine,
		acl,
		clock,
		logger,
	}: {
		readonly engine: StateEngine;
		readonly acl: AclEndpoints | undefined;
		readonly clock: Clock;
		readonly logger: Logger;
	},
): void {
	if (acl === undefined) return;

	initializeClusterState(config, {
		store: engine.store,
		acl,
		leadership: engine.leadership,
		write: (change) => engine.log.propose(encodeCommand({ kind: "enrollment", change })),
		clock,
		logger: logger.named("agent.server"),
	});
}

/** Returns endpoints that send each request to the leader or datacenter that must handle it. */
function createRoutedEndpoints(
	deps: ServerDependencies,
	{ engine, cluster, datacenters }: ServerCore,
	ownEndpoints: GuardedEndpoints,
): GuardedEndpoints {
	return routeToDatacenters({
		ownEndpoints:
			engine.leadership === undefined
				? ownEndpoints
				: forwardToLeader(deps, { ownEndpoints, cluster, store: engine.store }),
		datacenter: deps.config.datacenter,
		getEndpoints: (name) => datacenters.getEndpoints(name),
	});
}

/** Returns the clock for times that all servers must agree on, such as the age of a token. */
function openCommonClock(
	{ config, network, clock, logger, opened }: ServerDependencies,
	cluster: Cluster,
): CommonClock {
	const commonClock = createCommonClock({
		clock,
		others: () => aliveServers(cluster.servers(), config.nodeName),
		fetchTime: async (address) => {
			const request = { method: methods.clock, timeoutMs: clockTimeoutMs };
			return (await callServer({ network, clock }, address, request)).NowMs;
		},
		isAlone: () => cluster.standsAlone(),
		logger: logger.named("agent.server"),
	});

	opened.push(commonClock.close);
	commonClock.begin();
	return commonClock;
}

/** Returns endpoints that forward to the leader every request that this server cannot handle as a follower. */
function forwardToLeader(
	{ config, network, clock, random, logger, opened }: ServerDependencies,
	{
		ownEndpoints,
		cluster,
		store,
	}: { readonly ownEndpoints: GuardedEndpoints; readonly cluster: Cluster; readonly store: StateStore },
): GuardedEndpoints {
	// A follower can wait for a new token to arrive only in the primary datacenter, because the token's index refers to
	// the primary's log.
	const isPrimary = config.primaryDatacenter === config.datacenter;

	const forwarding = createForwardingEndpoints({
		network,
		clock,
		random,
		logger: logger.named("agent.server.rpc"),
		datacenter: config.datacenter,
		ownEndpoints,
		isLeader: () => cluster.leadership.isLeader(),
		leaderAddress: () => cluster.leaderAddress(),
		servers: () => aliveServers(cluster.servers(), config.nodeName),
		event: undefined,
		holdTimeoutMs: config.cluster.rpcHoldMs,
		...(isPrimary ? { untilAclStored: (index) => waitAtMost(waitForAclIndex(store, index), aclStoredMsMax) } : {}),
	});

	opened.push(() => forwarding.close());
	return forwarding;
}
