import { parseDurationMs } from "../../lib/duration.ts";
import { errorMessage } from "../../lib/errors.ts";
import { autopilotDefaults } from "../datacenter/index.ts";
import type { AutopilotContent } from "../endpoints/index.ts";
import { callServer, methods } from "../rpc/index.ts";
import type { EtcdEngine } from "./etcd-engine.ts";
import { createEtcdServerPool, type ServerReport } from "./etcd-server-pool.ts";
import { reportForeignServers } from "./foreign-servers.ts";
import { countLeaderChanges } from "./leader-changes.ts";
import type { ReplicationDuties } from "./leader-duties.ts";
import { type ReplicatedDependencies, type ServerRole, waitForLeader } from "./server-role.ts";
import { reportUnknownLeader } from "./unknown-leader.ts";

/** The timeout for querying how much of the log another server has applied. */
const reportTimeoutMs = 1_000;

/** Creates the role of a server whose log is in etcd. The servers also elect their leader through etcd. */
export function createEtcdRole(deps: ReplicatedDependencies<EtcdEngine>): ServerRole {
	const { config, self, engine, servers, clock, network, logger } = deps;
	const { log, store, leadership } = engine;
	const configuredAutopilot: AutopilotContent = { ...autopilotDefaults, ...config.cluster.autopilot };
	const autopilot = () => store.autopilot().value ?? configuredAutopilot;
	const reports = new Map<string, ServerReport>();
	const logForeignServers = reportForeignServers("etcd", logger);
	const etcdServers = () => servers().filter((server) => server.engine === "etcd");
	const othersAlive = () => etcdServers().filter(({ id, status }) => id !== self.id && status === "alive");

	const pool = createEtcdServerPool({
		self: { ...self, node: config.nodeName },
		log,
		members: () => new Map(etcdServers().map((server) => [server.id, server])),
		reports,
		compat: config.compat,
		limits: autopilot,
		clock,
	});

	const currentLeaderAndTerm = () => {
		const leader = log.leader();
		return leader === undefined ? undefined : { address: leader.address, term: log.state().term };
	};
	const leaderChanges = countLeaderChanges(currentLeaderAndTerm, () => leadership.isLeader(), deps);

	const stopLeaderCheck = reportUnknownLeader({
		self,
		leader: () => log.leader(),
		clock,
		logger,
		isKnown: (id) => servers().some((server) => server.id === id),
	});

	/** Queries the other live servers for their log positions, from which the leader derives their health. */
	async function gatherReports(): Promise<void> {
		const others = othersAlive();
		for (const id of reports.keys()) if (!others.some((other) => other.id === id)) reports.delete(id);

		await Promise.all(
			others.map(async ({ id, name, address }) => {
				const request = { method: methods.raftStats, argument: {}, timeoutMs: reportTimeoutMs };
				try {
					const { LastContact, LastTerm: term, LastIndex } = await callServer({ network, clock }, address, request);
					reports.set(id, {
						appliedIndex: LastIndex,
						term,
						lastContactMs: parseDurationMs(LastContact, "LastContact"),
					});
				} catch (error) {
					reports.delete(id);
					logger.debug("failed to get a server's state", { server: name, error: errorMessage(error) });
				}
			}),
		);
	}

	/**
	 * Makes gossip treat failed servers as having left (`cleanup_dead_servers`). Does nothing if no other server is
	 * alive, because this server may be the one that lost its connection.
	 */
	async function removeFailedServers(): Promise<void> {
		if (!autopilot().cleanupDeadServers || othersAlive().length === 0) return;

		for (const { id, name, address, status } of etcdServers()) {
			if (status !== "failed") continue;
			const failedMs = pool.health().find((each) => each.id === id)?.stableSinceMs;
			await deps.lost.remember({ id, name, address, failedMs });
			logger.info("autopilot: remove", { server: name, why: "it failed" });
			await deps.forceLeave(name);
		}
	}

	const duties: ReplicationDuties = {
		leadershipChanged: () => reports.clear(),
		async begin() {
			if (store.autopilot().value === undefined) await deps.writeAutopilot(configuredAutopilot);
		},
		left: () => undefined,
		async checkServers() {
			await gatherReports();
			await deps.lost.forgetReturned(etcdServers().filter(({ status }) => status === "alive"));
		},
		cleanUp: removeFailedServers,
	};

	return {
		leadership,
		serverPool: pool,
		duties,
		isHealthManaged: () => true,
		leaderAddress: () => log.leader()?.address ?? "",
		peerAddresses: () => pool.servers().map(({ address }) => address),
		leaderChangeCount: () => leaderChanges.count(),
		standsAlone: () => leadership.isLeader() && othersAlive().length === 0,
		begin: () => undefined,
		poolChanged: () => logForeignServers(servers()),
		async stepDown() {
			if (!leadership.isLeader() || othersAlive().length === 0) return;

			try {
				await log.transferLeadership();
				await waitForLeader(() => log.leader() !== undefined, clock);
			} catch (error) {
				logger.warn("leadership transfer failed", { error: errorMessage(error) });
			}
		},
		close() {
			leaderChanges.close();
			stopLeaderCheck();
		},
	};
}
