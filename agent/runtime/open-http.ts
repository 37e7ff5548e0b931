import { unlinkSync } from "node:fs";
import { hostname } from "node:os";
import { basename, dirname, join } from "node:path";
import { fileURLToPath } from "node:url";
import { writeFileAtomic } from "../../lib/node/index.ts";
import type { RuntimeConfig } from "../config/index.ts";
import type { DnsServer } from "../dns/index.ts";
import type { RpcTls } from "../enrollment/credentials/index.ts";
import { aliveServers, serversInDatacenter } from "../gossip/pool/index.ts";
import { type ComputeStatus, createHttpServer, type HttpListenAddress, type HttpServerOptions } from "../http/index.ts";
import { dependsOnOthers } from "../leader/index.ts";
import type { LocalAgent } from "../local/index.ts";
import { metricFilter } from "../metrics/index.ts";
import type { ServerPermissions } from "../security/authorization/index.ts";
import { allowAll } from "../security/policy/index.ts";
import { countProblems, createIncidentRecorder, createJudge } from "../status/index.ts";
import type { AgentContext } from "./agent-context.ts";
import type { AgentShutdown } from "./agent-shutdown.ts";
import { openAudit } from "./audit/index.ts";
import { clusterActions } from "./cluster-actions.ts";
import { containerHttpAddresses } from "./container-listeners.ts";
import { startHandlers } from "./handlers.ts";
import { httpConfig } from "./listening.ts";
import type { OwnDatacenter } from "./own-datacenter.ts";
import { createOwnKeysReader, createRouteReader } from "./own-keys.ts";
import { selfBody } from "./self.ts";

/** The parts of the agent that the HTTP API uses. */
export interface HttpDependencies {
	readonly datacenter: OwnDatacenter;
	/** The datacenter's endpoints, as this agent's clients see them. */
	readonly endpoints: OwnDatacenter["endpoints"];
	readonly local: LocalAgent;
	readonly dns: DnsServer;
	readonly rpcTls: RpcTls;
	readonly shutdown: AgentShutdown;
	/** Shown in the web UI of `disco dev`. */
	readonly devStatus: (() => unknown) | undefined;
}

/**
 * Opens the HTTP API, and starts the configured watches and `disco exec`, which are clients of it. Returns the
 * addresses with their actual ports.
 */
export async function openHttp(context: AgentContext, deps: HttpDependencies): Promise<readonly HttpListenAddress[]> {
	const { config, active, tokens, clock, random, logger, opened } = context;
	const { pool } = deps.datacenter;

	const audit = config.audit && openAudit(config.audit, { clock, logger: logger.named("agent.audit") });
	if (audit !== undefined) opened.push(audit.close);

	// The notifier records its delivery failures here, and the cluster's status includes them.
	const notifyFailures = new Map<string, string>();
	const computeStatus = openStatus(context, deps, () => [...notifyFailures.values()]);
	const notifyModule = config.notify.length === 0 ? undefined : await import("./notify.ts");

	const server = createHttpServer({
		config: Object.assign(
			httpConfig(config, () => active.current().config.acl, containerHttpAddresses(context)),
			{
				isMachineToken: (secret: string) => secret !== "" && secret === active.current().config.identity?.tokens.dns,
			},
		),
		tls: active.current().httpTls,
		rpcCertificate: deps.rpcTls.certificate,
		endpoints: deps.endpoints,
		local: deps.local,
		tokens,
		get permissions() {
			return deps.datacenter.permissions;
		},
		pool,
		self: () => describeSelf(context, deps),
		reload: active.reload,
		leave: deps.shutdown.leaveOverHttp,
		cluster: clusterActions(context, deps.datacenter),
		ui: config.ui ? uiOptions(config) : undefined,
		dnsLookup: deps.dns.lookUp,
		computeStatus,
		routeReader: createRouteReader(context, deps.datacenter),
		sendSample: await notifyModule?.startNotifying(context, deps.datacenter, computeStatus, notifyFailures),
		devStatus: deps.devStatus,
		metrics: {
			metrics: context.metrics,
			prefix: config.telemetry.metricsPrefix,
			gaugeHost: config.telemetry.disableHostname ? "" : hostname(),
			isShown: metricFilter(config.telemetry.filter),
			prometheus: config.telemetry.prometheusRetentionMs > 0,
		},
		cache: cacheOptions(deps.datacenter),
		toolLog: context.toolLog,
		audit: audit?.record,
		queue: context.queue,
		logger: logger.named("agent.http"),
		clock,
	});

	opened.push(() => server.close());
	deps.datacenter.server?.setExplainHandler(server.explain);
	active.onHttpTls((tls) => server.replaceTls(tls));

	// Write the PID file before serving the first request, because programs may look for it as soon as the agent
	// responds.
	if (config.pidFile !== "") {
		await writeFileAtomic(config.pidFile, `${process.pid}\n`, { mode: 0o644 });
		opened.push(() => unlinkSync(config.pidFile));
	}

	const http = await server.start();
	const handlers = startHandlers({
		config,
		tokens,
		onUserEvent: deps.datacenter.onUserEvent,
		http,
		clock,
		random,
		logger: logger.named("agent.watch"),
	});

	opened.push(() => handlers.close());
	handlers.replace(active.current().definitions.watches);
	active.onReload(
		({ definitions }) =>
			() =>
				handlers.replace(definitions.watches),
	);
	return http;
}

/**
 * Returns the function that computes the cluster's status. On a server, it also starts the status metrics and the
 * recording of incidents.
 */
function openStatus(
	context: AgentContext,
	deps: HttpDependencies,
	notifyFailures: () => readonly string[],
): ComputeStatus {
	const { config, active, toolLog, metrics, clock, activity, logger, opened } = context;
	const { server } = deps.datacenter;
	const readKeys = createOwnKeysReader(context, deps.datacenter);

	const computeStatus = createJudge({
		config,
		self: () => describeSelf(context, deps),
		local: deps.local,
		toolLog,
		certificates: () => ({
			rpc: deps.rpcTls.certificate(),
			https: config.https.port < 0 ? undefined : active.current().httpTls.files.cert,
		}),
		readKeys,
		notifyFailures,
		leadership: server?.engine.leadership,
		clock,
	});
	if (server === undefined) return computeStatus;

	const incidents = createIncidentRecorder({
		readKeys,
		endpoints: () => server.unguardedEndpoints(),
		clock,
		logger: logger.named("agent"),
	});

	const isFollower = () => server.engine.leadership?.isLeader() === false;
	const leaderStatus = async () => {
		// Leave the status to the leader. A follower computes it only while there is no leader.
		if (isFollower() && server.cluster.leaderAddress() !== "") return undefined;

		const reader = { endpoints: server.unguardedEndpoints(), token: "", permissions: allowAll, mayReadAgent: true };
		const result = await computeStatus({ ...reader, datacenter: "", withRoutes: true });
		// Do not await the write, because it must not delay the metrics.
		if (!isFollower() && toolLog !== undefined) void incidents.record(result);
		return result;
	};

	const hasWork = () => incidents.hasIncidents() || dependsOnOthers(config, deps.datacenter.members());
	opened.push(
		countProblems({ computeStatus: leaderStatus, hasWork, metrics, clock, activity, logger: logger.named("agent") }),
	);
	return computeStatus;
}

/**
 * Returns the options for the HTTP response cache. Only servers have one, because client agents have no state to serve
 * responses from.
 */
function cacheOptions({ server }: OwnDatacenter): HttpServerOptions["cache"] {
	if (server === undefined) return undefined;
	const { store, log, leadership } = server.engine;

	return {
		store,
		mayServeReads() {
			const { knownLeader, isLeaseOver = false } = log.state();
			return knownLeader && !isLeaseOver && leadership?.isLeader() !== false;
		},
		onLeadership(changed) {
			leadership?.observe(changed);
			server.onAccessChanged(changed);
		},
		hasLastingPermissions: (token) =>
			server.permissions === undefined || hasNonExpiringPermissions(server.permissions, token),
	};
}

/**
 * Returns whether a token's permissions are known locally and do not expire. Only then may responses for that token be
 * cached.
 */
export function hasNonExpiringPermissions(permissions: ServerPermissions, token: string): boolean {
	// While denials are counted instead of enforced, a cached response would cause them to be counted only once.
	if (permissions.countsOnly === true) return false;

	try {
		const found = permissions.getPermissions(token);
		if (!(found instanceof Promise)) return found.expiresMs === Number.POSITIVE_INFINITY;
		// Ignore a failure of this lookup, because the request resolves the token again and reports any error itself.
		found.catch(() => undefined);
		return false;
	} catch {
		// The token is unknown, which the response will report.
		return false;
	}
}

function uiOptions({
	uiDir: customDir,
	uiPath: contentPath,
	uiReadOnly: isReadOnly,
	uiMetrics: metrics,
	uiDashboards: dashboards,
	primaryDatacenter,
}: RuntimeConfig) {
	if (customDir === "") return { dir: builtInUiDir(), contentPath, isReadOnly, dashboards, metrics };
	return { dir: customDir, contentPath, custom: { primaryDatacenter }, metrics };
}

/**
 * Returns the directory with the built web UI, which is next to the program. When running from source, it is in dist/.
 */
function builtInUiDir(): string {
	const here = dirname(fileURLToPath(import.meta.url));
	return basename(here) === "runtime" ? join(here, "../../dist/ui") : join(here, "ui");
}

/** Returns the body of `/v1/agent/self`. */
function describeSelf({ config, active, nodeId }: AgentContext, { datacenter, local }: HttpDependencies) {
	const { server, pool } = datacenter;
	const etcd = server?.engine.etcd;

	return selfBody({
		config: active.current().config,
		nodeId,
		local,
		logState: server && (() => server.engine.log.state()),
		etcd: etcd && (() => etcd.log.stats()),
		leaderAddress: server?.cluster.leaderAddress,
		peerAddresses: server?.cluster.peerAddresses,
		knownServerCount: () =>
			aliveServers(serversInDatacenter(pool?.members() ?? [], config.datacenter), config.nodeName).length,
		knownDatacenterCount: server && (() => server.datacenters.names().length),
		leaderChangeCount: server?.cluster.leaderChangeCount,
		isAlone: server?.isAlone,
		nameConflicts: () => pool?.nameConflicts() ?? [],
		joinFailure: () => pool?.joinFailure(),
		wanMembers: pool?.wan && (() => pool?.wan?.members() ?? []),
	});
}
