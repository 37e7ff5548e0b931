import type { Connection, Timer } from "../../lib/env/index.ts";
import { errorMessage } from "../../lib/errors.ts";
import { autopilotDefaults } from "../datacenter/index.ts";
import type { AutopilotContent } from "../endpoints/index.ts";
import type { ServerMember } from "../gossip/pool/index.ts";
import type { Peer, Server } from "../raft/index.ts";
import { callServer, methods, requestRecoveries } from "../rpc/index.ts";
import { createAdmission, type LogProgress } from "./admission.ts";
import { keepsFailedServers } from "./autopilot.ts";
import { awaitExpectedServers, type ExpectedServers } from "./bootstrap.ts";
import { bootstrapUnlessClusterExists, type GuardedBootstrap } from "./bootstrap-alone.ts";
import { reportForeignServers } from "./foreign-servers.ts";
import { countLeaderChanges } from "./leader-changes.ts";
import { createRaftDuties } from "./raft-duties.ts";
import type { RaftEngine } from "./raft-engine.ts";
import { createRaftServerPool } from "./raft-server-pool.ts";
import { createRecoveryGuard, type RecoveryGuard } from "./recovery-guard.ts";
import { type ReplicatedDependencies, type ServerRole, waitForLeader } from "./server-role.ts";
import { reportCopiedServers, serversById } from "./servers-by-id.ts";

/** The timeout for querying another server about its log. */
const peersTimeoutMs = 5_000;

/** How long server addresses are cached before they are looked up in the member list again. */
const addressCacheMs = 1_000;

/**
 * A server that joins the pool is normally added to the cluster within this time. If it is not, a warning is logged.
 */
const joinedWithinMs = 10_000;

/** If a recovery with `peers.json` has no leader after this time, a warning is logged. */
const recoveredWithinMs = 20_000;

/**
 * The timeout for connecting to another server to ask about recoveries, and for its reply. A server that has just
 * started does not vote for this long if another voter's machine is off.
 */
const recoveriesTimeoutMs = 2_000;

/** The dependencies with which a server finds out that a recovery has given it up. */
export interface RecoveryDependencies {
	/** See `RpcTls.connectAnonymously`. */
	readonly connectAnonymously: (server: Peer, timeoutMs: number) => Promise<Connection>;
	/** Called with the voter that has continued without this server. */
	readonly onGivenUp: (by: Peer) => void;
}

type Dependencies = ReplicatedDependencies<RaftEngine> & RecoveryDependencies;

/** The servers as seen by Raft and gossip. */
interface RaftView {
	readonly isRunning: () => boolean;
	/** Returns the servers in the Raft configuration, or an empty list if the log has stopped. */
	readonly configuredServers: () => readonly Server[];
	readonly members: () => ReadonlyMap<string, ServerMember>;
}

/** The process of bootstrapping or joining a cluster. `ServerRole` documents its methods. */
interface ClusterFormation {
	joinTried(): void;
	poolChanged(): void;
	close(): void;
}

/** Creates the role of a server that replicates its log with Raft. It may be the only server in the cluster. */
export function createRaftRole(deps: Dependencies): ServerRole {
	const { config, self, engine, servers, clock, logger } = deps;
	const { log, store, leadership } = engine;
	const configured: AutopilotContent = { ...autopilotDefaults, ...config.cluster.autopilot };
	const autopilot = () => store.autopilot().value ?? configured;

	const view = createRaftView(deps);
	const { isRunning, configuredServers, members } = view;
	const voters = () => configuredServers().filter(({ voter }) => voter);

	const pool = createRaftServerPool({
		log,
		members,
		admittedName: (id) => store.enrollment.admission(id)?.node,
		limits: autopilot,
		heartbeatPauseMs: engine.heartbeatPauseMs,
		clock,
	});

	function currentLeaderAndTerm() {
		const leader = isRunning() ? log.cluster().leader : undefined;
		return leader === undefined ? undefined : { address: leader.address, term: log.state().term };
	}

	function isOnlyVoter(): boolean {
		return isRunning() && voters().every(({ id }) => id === self.id) && voters().length > 0;
	}

	const leaderChanges = countLeaderChanges(currentLeaderAndTerm, () => leadership.isLeader(), deps);

	const locator = createServerLocator(members, clock);
	const guard = openRecoveryGuard(deps, view, locator.locate);
	let formation: ClusterFormation | undefined;
	const logForeignServers = reportForeignServers("raft", logger);
	const logCopiedServers = reportCopiedServers(logger);

	return {
		leadership,
		serverPool: pool,
		duties: createDuties(deps, view, { pool, configured, autopilot, guard }),
		isHealthManaged: () => true,
		leaderAddress: () => (isRunning() ? (log.cluster().leader?.address ?? "") : ""),
		peerAddresses: () => configuredServers().map(({ address }) => address),
		leaderChangeCount: () => leaderChanges.count(),
		standsAlone: isOnlyVoter,
		begin() {
			engine.setAddressResolver(locator.locate);
			engine.setCallFilter((peer, term) => findRejectionReason(deps, view, guard, { ...peer, term }));
			// Servers that were given up must learn it before they can elect a leader among themselves.
			engine.delayVotes(guard.askVoters());
			engine.onCallFailed(({ id }) => guard.askIfVoter(id));
			formation = formCluster(deps, view);
		},
		joinTried: () => formation?.joinTried(),
		poolChanged() {
			locator.clear();
			logForeignServers(servers());
			logCopiedServers(servers());
			formation?.poolChanged();
			// A non-voter makes no Raft calls, so it has no failed call as a reason to ask.
			if (formation !== undefined && !log.state().knownLeader) void guard.askVoters();
		},
		async stepDown() {
			if (!leadership.isLeader() || voters().length <= 1) return;

			try {
				await log.transferLeadership();
				await waitForLeader(() => log.cluster().leader !== undefined, clock);
			} catch (error) {
				logger.warn("leadership transfer failed", { error: errorMessage(error) });
			}
		},
		close() {
			leaderChanges.close();
			formation?.close();
		},
	};
}

function createRaftView({ engine: { log }, servers }: Dependencies): RaftView {
	const isRunning = () => !["stopped", "failed"].includes(log.state().role);
	const configuredServers = () => (isRunning() ? log.cluster().configuration.servers : []);
	const members = () => serversById(servers(), (id) => configuredServers().find((each) => each.id === id)?.address);
	return { isRunning, configuredServers, members };
}

function openRecoveryGuard(
	deps: Dependencies,
	{ configuredServers }: RaftView,
	locate: (server: Peer) => string,
): RecoveryGuard {
	const { self, engine, connectAnonymously, onGivenUp, clock, logger } = deps;

	return createRecoveryGuard({
		selfId: self.id,
		servers: configuredServers,
		term: () => engine.log.state().term,
		async fetchReport(server) {
			const timeoutMs = recoveriesTimeoutMs;
			const connection = await connectAnonymously({ id: server.id, address: locate(server) }, timeoutMs);
			return requestRecoveries(connection, { callerId: self.id, timeoutMs }, clock);
		},
		onGivenUp,
		clock,
		logger,
	});
}

function createDuties(
	deps: Dependencies,
	{ configuredServers, members }: RaftView,
	{
		pool,
		configured,
		autopilot,
		guard,
	}: {
		readonly pool: ReturnType<typeof createRaftServerPool>;
		readonly configured: AutopilotContent;
		readonly autopilot: () => AutopilotContent;
		readonly guard: RecoveryGuard;
	},
) {
	const { self, clock, logger } = deps;
	const { log, store } = deps.engine;

	return createRaftDuties({
		selfId: self.id,
		log,
		pool,
		admission: createAdmission({
			clusterServers: configuredServers,
			...createServerQueries(deps),
			lastIndex: () => log.state().lastIndex,
			hasGivenUp: guard.hasGivenUp,
			isRemoved: (id) => store.enrollment.admission(id)?.isRemoved === true,
			clock,
			logger,
		}),
		members,
		autopilot,
		writeAutopilot: async () => {
			if (store.autopilot().value === undefined) await deps.writeAutopilot(configured);
		},
		forceLeave: deps.forceLeave,
		lost: deps.lost,
		keepsServers: keepsFailedServers(deps.config),
		clock,
		logger,
	});
}

/**
 * Returns the reason for rejecting Raft calls from another server, or undefined if they are accepted. Calls from a
 * Consul leader must be rejected, because this server would mistake its entries for disco's.
 */
function findRejectionReason(
	{ engine: { log }, servers }: Dependencies,
	{ members }: RaftView,
	guard: RecoveryGuard,
	{ id, address, term }: Peer & { readonly term: number },
): string | undefined {
	const member = members().get(id);
	// A second server with the same ID at another address was started from a copy of the first one's data directory.
	const isCopy = member?.address !== address && servers().some((each) => each.id === id && each.address === address);
	if (member?.status === "alive" && isCopy) return `${member.name} has the same ID, and was in the cluster first`;

	if (guard.hasGivenUp(id, term)) return "the cluster was recovered without it";
	if (member !== undefined) return member.engine === "raft" ? undefined : "it is not a disco server with the same log";

	// Gossip may not have found the caller yet, so also accept servers that are in the Raft configuration.
	const isConfigured = log.cluster().configuration.servers.some((server) => server.id === id);
	return isConfigured ? undefined : "it is not in the gossip pool";
}

/**
 * Bootstraps a cluster according to `bootstrap` or `bootstrap_expect`, or waits until an existing cluster adds this
 * server.
 */
function formCluster(deps: Dependencies, { isRunning, configuredServers }: RaftView): ClusterFormation {
	const { config, self, servers, clock, logger } = deps;
	const { log } = deps.engine;
	const { fetchPeers } = createServerQueries(deps);
	const hasLog = () => log.state().lastIndex > 0;

	let expectedServers: ExpectedServers | undefined;
	let guardedBootstrap: GuardedBootstrap | undefined;
	let warningTimer: Timer | undefined;

	/**
	 * Logs how to form a cluster if this server is still not in one. Otherwise a server with an empty log and no
	 * `bootstrap_expect` would wait silently until a cluster adds it.
	 */
	function warnIfNotInCluster(): void {
		if (hasLog() || !isRunning()) return;
		const otherServerCount = servers().filter(({ id, status }) => id !== self.id && status === "alive").length;
		logger.warn(
			otherServerCount === 0
				? "this server does not belong to a cluster and has not found another server. Join one with -retry-join=ADDRESS, or start the first server with -bootstrap"
				: "this server does not belong to a cluster: the other servers have not added it. If they have no leader either, start all of them with -bootstrap-expect=N, where N is the number of servers",
			{ "other-servers": otherServerCount },
		);
	}

	function warnIfRecovering(): void {
		if (!log.isRecovering || !isRunning()) return;
		logger.warn(
			"the recovery needs every server in peers.json, because any of them may have the newest writes. Start them all with the same file. If one of them is lost too, stop the others, and write peers.json again without it",
			{
				servers: configuredServers()
					.map(({ address }) => address)
					.join(", "),
			},
		);
	}

	const bootstrapAlone = () => void log.bootstrap({ servers: [{ ...self, voter: true }] });
	const joinsOthers = config.join.start.length + config.join.retry.length > 0;
	if (config.bootstrap && joinsOthers && !hasLog())
		guardedBootstrap = bootstrapUnlessClusterExists({
			servers,
			selfId: self.id,
			hasLog,
			fetchPeers,
			begin: bootstrapAlone,
			clock,
			logger,
		});
	else if (config.bootstrap) bootstrapAlone();

	if (config.bootstrapExpect === 0 && !hasLog()) warningTimer = clock.after(joinedWithinMs, warnIfNotInCluster);
	else if (log.isRecovering) warningTimer = clock.after(recoveredWithinMs, warnIfRecovering);

	if (config.bootstrapExpect !== 0)
		expectedServers = awaitExpectedServers({
			expect: config.bootstrapExpect,
			servers,
			selfId: self.id,
			hasLog,
			fetchPeers,
			begin: (configuration) => log.bootstrap(configuration),
			clock,
			logger,
		});

	return {
		joinTried: () => guardedBootstrap?.joinTried(),
		poolChanged: () => expectedServers?.poolChanged(),
		close() {
			warningTimer?.cancel();
			expectedServers?.close();
			guardedBootstrap?.close();
		},
	};
}

function createServerLocator(members: RaftView["members"], clock: Dependencies["clock"]) {
	/**
	 * Caches the servers for `locate`, for `addressCacheMs` or until the pool changes. Listing them for each call would
	 * be too slow, because a pool can have thousands of members, and Raft makes thousands of calls per second.
	 */
	let cached: { readonly members: ReadonlyMap<string, ServerMember>; readonly untilMs: number } | undefined;

	/**
	 * Returns a server's current address from gossip, or the address in the Raft configuration if gossip does not show
	 * the server as alive.
	 */
	function locate({ id, address }: Peer): string {
		const nowMs = clock.monotonicMs();
		if (cached === undefined || nowMs >= cached.untilMs)
			cached = { members: members(), untilMs: nowMs + addressCacheMs };
		const member = cached.members.get(id);
		return member?.status === "alive" ? member.address : address;
	}

	return {
		locate,
		clear() {
			cached = undefined;
		},
	};
}

function createServerQueries({ config, network, clock }: Dependencies) {
	async function fetchPeers(address: string): Promise<readonly string[]> {
		const argument = { Datacenter: config.datacenter, AllowStale: true };
		const request = { method: methods.peers, argument, timeoutMs: peersTimeoutMs };
		return (await callServer({ network, clock }, address, request)) ?? [];
	}

	/** Returns the IDs of the Raft servers known to the server at this address. */
	async function fetchPeerIds(address: string): Promise<readonly string[]> {
		const request = { method: methods.raftServers, timeoutMs: peersTimeoutMs };
		return (await callServer({ network, clock }, address, request)) ?? [];
	}

	async function fetchProgress(address: string): Promise<LogProgress> {
		const request = { method: methods.raftStats, timeoutMs: peersTimeoutMs };
		const { LastTerm, LastIndex } = await callServer({ network, clock }, address, request);
		return { term: LastTerm, appliedIndex: LastIndex };
	}

	return { fetchPeers, fetchPeerIds, fetchProgress };
}
