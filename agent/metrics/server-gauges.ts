import { X509Certificate } from "node:crypto";
import { performance } from "node:perf_hooks";
import { withoutPause } from "../../lib/async/steps.ts";
import type { Clock } from "../../lib/env/index.ts";
import type { Metrics } from "../../lib/metrics/index.ts";
import type { Cluster, StateEngine } from "../leader/index.ts";
import { type RaftSources, watchRaft } from "./raft-events.ts";
import type { AgentMetricName } from "./table.ts";

const dayMs = 86_400_000;
/** Expiring tokens are counted up to this number. */
const expiringMax = 10_000;

interface ServerSources {
	readonly engine: StateEngine;
	readonly cluster: Pick<Cluster, "serverPool" | "leaderChangeCount">;
	readonly clock: Clock;
}

/** Registers a server's gauges: Raft, server health, the catalog, and expiry times. */
export function registerServerGauges(metrics: Metrics<AgentMetricName>, sources: ServerSources): void {
	const { engine, cluster } = sources;
	const { log } = engine;

	metrics.gauge("raft.applied_index", () => log.state().appliedIndex);
	metrics.gauge("raft.last_index", () => log.state().lastIndex);
	metrics.gauge("raft.pending", () => log.state().pendingCount);
	metrics.gauge("raft.known_leader", () => Number(log.state().knownLeader));
	metrics.gauge("raft.leader_contact_ms", () => log.state().lastContactMs);
	metrics.gauge("raft.leader_changes", cluster.leaderChangeCount);
	metrics.gauge("raft.peers", () => cluster.serverPool.servers().length);

	const isLeader = () => log.state().role === "leader";
	metrics.gauge("server.isLeader", () => Number(isLeader()));
	// Only the leader knows the other servers' health. A gauge that returns NaN is omitted.
	const health = () => (isLeader() ? cluster.serverPool.health() : undefined);
	metrics.gauge("autopilot.healthy", () => Number(health()?.every(({ healthy }) => healthy)));
	metrics.gauge("autopilot.failure_tolerance", () => {
		const voters = health()?.filter(({ voter }) => voter);
		if (voters === undefined) return Number.NaN;
		const healthyCount = voters.filter(({ healthy }) => healthy).length;
		return Math.max(0, healthyCount - Math.floor(voters.length / 2) - 1);
	});
	metrics.gauge("autopilot.lost_servers", () => engine.store.autopilot().value?.lostServers?.length ?? 0);

	registerCatalogGauges(metrics, sources);

	const { etcd } = engine;
	if (etcd !== undefined) {
		metrics.gauge("etcd.reachable", () => Number(etcd.log.stats().isReachable));
		// Omit the gauge while the size is unknown, so that it does not look like an empty database.
		metrics.gauge("etcd.database_bytes", () => etcd.log.stats().databaseBytes || Number.NaN);
		metrics.gauge("etcd.snapshot_bytes", () => etcd.log.stats().snapshotBytes);
		metrics.gauge("etcd.no_space", () => Number(etcd.log.stats().hasNoSpace));
	}

	registerExpiryGauges(metrics, sources);
}

/** Records a server's elections and load. Returns a function that stops recording. */
export function startRaftMetrics(
	metrics: Metrics<AgentMetricName>,
	{ log, raft }: ServerSources["engine"],
	clock: Clock,
): () => void {
	let before = performance.eventLoopUtilization();
	const sources: RaftSources = {
		state: () => log.state(),
		// Consul's leader contacts idle followers much more often than ours does, and its alert thresholds assume that. So
		// report only the time by which a follower's silence exceeds our heartbeat interval.
		overdueMs: () =>
			raft?.log.cluster().followers.map(({ silentMs }) => Math.max(0, silentMs - raft.heartbeatPauseMs)) ?? [],
		busyFraction() {
			const now = performance.eventLoopUtilization();
			const { utilization } = performance.eventLoopUtilization(now, before);
			before = now;
			return utilization;
		},
	};

	return watchRaft(metrics, sources, clock);
}

function registerCatalogGauges(metrics: Metrics<AgentMetricName>, { engine: { store } }: ServerSources): void {
	// Counting a large catalog takes milliseconds, so the gauges share one result until the state changes.
	let cached = { changeCount: -1, usage: store.catalogUsage().value };
	const usage = () => {
		if (cached.changeCount !== store.changes) {
			cached = { changeCount: store.changes, usage: store.catalogUsage().value };
		}
		return cached.usage;
	};

	metrics.gauge("state.nodes", () => usage().nodes);
	metrics.gauge("state.services", () => usage().services);
	metrics.gauge("state.service_instances", () => usage().instances);
	metrics.gauge("state.kv_entries", () => store.counts().kv);
	for (const status of ["warning", "critical"])
		metrics.gauge("state.checks_failing", () => withoutPause(store.checksInState(status)).value.length, { status });
	metrics.gauge("session_ttl.active", () => store.sessions().value.filter(({ ttl }) => ttl !== "").length);
}

function registerExpiryGauges(metrics: Metrics<AgentMetricName>, { engine: { store }, clock }: ServerSources): void {
	metrics.gauge("acl.tokens.expiring", () => {
		const nowMs = clock.nowMs();
		const soon = store.acl.tokens.expired(nowMs + dayMs, expiringMax);
		return soon.filter(({ expiresMs = 0 }) => expiresMs > nowMs).length;
	});

	metrics.gauge("acl.tokens.next_expiry", () => {
		const [next] = store.acl.tokens.expired(Number.MAX_SAFE_INTEGER, 1);
		return next?.expiresMs === undefined ? Number.NaN : Math.max(0, next.expiresMs - clock.nowMs()) / 1000;
	});

	metrics.gauge(
		"mesh.active-root-ca.expiry",
		createExpiryGauge(() => store.authority().value?.certificate, clock),
	);
}

/**
 * Returns a function that computes how many seconds a PEM certificate remains valid, or NaN if there is no certificate.
 */
export function createExpiryGauge(certificate: () => string | undefined, clock: Clock): () => number {
	let parsed: { readonly pem: string; readonly endMs: number } | undefined;
	return () => {
		const pem = certificate();
		if (pem === undefined) return Number.NaN;

		if (parsed?.pem !== pem) parsed = { pem, endMs: Date.parse(new X509Certificate(pem).validTo) };
		return Math.round((parsed.endMs - clock.nowMs()) / 1000);
	};
}
